/** An ensemble in this process whose members have real `zoo.cfg` files and data directories, for the offline commands. */
import { EventEmitter, on, once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { startServer } from '@quorate/server/lifecycle/start-server'
import type { LogLine } from '@quorate/server/logging/server-log'
import { freePorts } from '../../../harness/ports.ts'
import { memberMode } from '../src/ensemble/member-mode.ts'

export function participants(count: number): readonly string[] {
  return Array.from({ length: count }, () => 'participant')
}

/** Returns a function that creates stopped ensembles below `parent`. Those that run are stopped after each test. */
export function useEnsembles(parent: string): typeof DiskEnsemble.create {
  const ensembles: DiskEnsemble[] = []
  afterEach(async () => {
    for (const ensemble of ensembles.splice(0)) await ensemble.stopAll()
  })
  return async (name, roles, settings) => {
    const ensemble = await DiskEnsemble.create(join(parent, name), roles, settings)
    ensembles.push(ensemble)
    return ensemble
  }
}

export class DiskEnsemble {
  readonly root: string
  readonly ids: readonly number[]
  readonly #lines: readonly string[]
  readonly #running = new Map<number, RunningServer>()
  readonly #logs = new EventEmitter()

  private constructor(root: string, lines: readonly string[]) {
    this.root = root
    this.ids = lines.map((_, index) => index + 1)
    this.#lines = lines
  }

  /** @param settings further lines of every zoo.cfg */
  static async create(
    root: string,
    roles: readonly string[],
    settings: string,
  ): Promise<DiskEnsemble> {
    const ports = await freePorts(2 * roles.length)
    const lines = roles.map(
      (role, i) => `server.${i + 1}=127.0.0.1:${ports[2 * i]}:${ports[2 * i + 1]}:${role}`,
    )
    const ensemble = new DiskEnsemble(root, lines)
    for (const id of ensemble.ids) {
      const directory = join(root, `server${id}`)
      mkdirSync(join(directory, 'data'), { recursive: true })
      writeFileSync(join(directory, 'data', 'myid'), String(id))
      const keys = ['tickTime=200', 'initLimit=20', 'syncLimit=10', 'clientPort=0']
      const places = [`dataDir=${join(directory, 'data')}`, 'clientPortAddress=127.0.0.1']
      const text = [...keys, ...places, '4lw.commands.whitelist=*', settings, ...lines]
      writeFileSync(ensemble.configuration(id), `${text.join('\n')}\n`)
    }
    return ensemble
  }

  configuration(id: number): string {
    return join(this.root, `server${id}`, 'zoo.cfg')
  }

  dataDirectory(id: number): string {
    return join(this.root, `server${id}`, 'data')
  }

  /** The member's line in the initial configuration. */
  serverLine(id: number): string {
    return this.#lines[id - 1] ?? ''
  }

  port(id: number): number {
    return this.#running.get(id)?.port ?? 0
  }

  epoch(id: number, name: 'currentEpoch' | 'acceptedEpoch'): number {
    return Number(readFileSync(join(this.dataDirectory(id), 'version-2', name), 'utf8'))
  }

  async start(...ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      const path = this.configuration(id)
      const { config } = resolveConfig({ file: { path, text: readFileSync(path, 'utf8') } })
      const log = {
        write: (entry: LogLine): void => {
          this.#logs.emit(String(id), entry)
          this.#logs.emit(entry.code, entry.message)
        },
      }
      this.#running.set(id, await startServer({ config, log }))
    }
  }

  /** The next message that any server logs with this code. */
  async nextMessage(code: string): Promise<string> {
    const [message] = await once(this.#logs, code)
    return message as string
  }

  /** Starts a server, and waits until it has a role or reports that it finds no quorum. */
  async startAndAwaitElection(id: number): Promise<void> {
    const entries = on(this.#logs, String(id))
    await this.start(id)
    for await (const [entry] of entries)
      if (['TERM_STARTED', 'NO_QUORUM'].includes((entry as LogLine).code)) return
  }

  async stop(...ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      const server = this.#running.get(id)
      this.#running.delete(id)
      await server?.stop()
    }
  }

  async stopAll(): Promise<void> {
    await this.stop(...this.#running.keys())
  }

  destroy(id: number): void {
    rmSync(join(this.root, `server${id}`), { recursive: true })
  }

  /** Runs `work` with a client that connects only to this server. */
  async through<R>(id: number, work: (zk: ZooKeeper) => Promise<R>): Promise<R> {
    await using zk = new ZooKeeper(`127.0.0.1:${this.port(id)}`)
    return await work(zk)
  }

  /** As `srvr` shows it; undefined while it does not serve. */
  mode(id: number): Promise<string | undefined> {
    return memberMode(this.port(id))
  }
}
