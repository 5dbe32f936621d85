/**
 * Members of an ensemble in this process, on real sockets and files. A test can edit their files, replace their `Machine` and mock their
 * classes. The test kit's ensemble keeps its data in memory instead, and `ensemble.ts` starts a process for each member.
 */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { resolveConfig, type ServerConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import { DevelopmentCa } from '@quorate/security/development-ca'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { startServer } from '@quorate/server/lifecycle/start-server'
import type { Machine } from '@quorate/server/machine'
import { fourLetterWord } from './four-letter-words.ts'
import { LineLog } from './line-log.ts'
import { freePorts } from './ports.ts'
import { RawSession } from './raw-session.ts'
import { scratchDirectory } from './scratch.ts'

interface InProcessMember {
  readonly id: number
  readonly directory: string
  log: LineLog
  server: RunningServer | undefined
}

export const threeVoters: readonly string[] = ['participant', 'participant', 'participant']

/** An ensemble that is not running yet, and is stopped after the test. See {@link InProcessEnsemble.create}. */
export async function createEnsemble(
  t: TestContext,
  settings = '',
  roles: readonly string[] = threeVoters,
  hostOf?: (id: number) => string,
): Promise<InProcessEnsemble> {
  const root = scratchDirectory('ensemble')
  const ensemble = await InProcessEnsemble.create(root, roles, settings, hostOf)
  t.after(async () => {
    await ensemble.stopAll()
    rmSync(root, { recursive: true })
  })
  return ensemble
}

/** Like {@link createEnsemble}, but starts all members and waits for their leader. */
export async function startEnsemble(
  ...options: Parameters<typeof createEnsemble>
): Promise<{ ensemble: InProcessEnsemble; leader: number; follower: number }> {
  const ensemble = await createEnsemble(...options)
  await ensemble.startAll()
  const leader = await ensemble.leader()
  return { ensemble, leader, follower: ensemble.ids.find((id) => id !== leader)! }
}

/** A certificate for all members, and the lines of zoo.cfg that name its stores. They do not turn TLS on. */
export async function peerTlsSettings(host = '127.0.0.1'): Promise<{
  ca: DevelopmentCa
  identity: Awaited<ReturnType<DevelopmentCa['issue']>>
  stores: string
}> {
  const ca = await DevelopmentCa.create()
  const identity = await ca.issue({ name: 'peer', hosts: [host] })
  const directory = scratchDirectory('peer-tls')
  const keyStore = join(directory, 'peer.pem')
  const trustStore = join(directory, 'ca.pem')
  writeFileSync(keyStore, identity.key + identity.cert)
  writeFileSync(trustStore, ca.cert)
  const stores = `ssl.quorum.keyStore.location=${keyStore}
ssl.quorum.trustStore.location=${trustStore}`
  return { ca, identity, stores }
}

export class InProcessEnsemble {
  readonly #lines: readonly string[]
  readonly #settings: string
  readonly #members: readonly InProcessMember[]

  private constructor(root: string, lines: readonly string[], settings: string) {
    this.#lines = lines
    this.#settings = settings
    this.#members = lines.map((_, index) => ({
      id: index + 1,
      directory: join(root, `server${index + 1}`),
      log: new LineLog(),
      server: undefined,
    }))
  }

  /**
   * An ensemble whose members are not running yet.
   * @param roles of the members 1 to n, "participant" or "observer"
   * @param settings further lines of every zoo.cfg
   * @param hostOf the host of a member's peer ports
   */
  static async create(
    root: string,
    roles: readonly string[],
    settings = '',
    hostOf: (id: number) => string = () => '127.0.0.1',
  ): Promise<InProcessEnsemble> {
    const ports = await freePorts(2 * roles.length)
    const lines = roles.map(
      (role, index) =>
        `server.${index + 1}=${hostOf(index + 1)}:${ports[2 * index]}:${ports[2 * index + 1]}:${role}`,
    )
    return new InProcessEnsemble(root, lines, settings)
  }

  get ids(): readonly number[] {
    return this.#members.map(({ id }) => id)
  }

  async start(id: number, machine?: Machine): Promise<void> {
    const member = this.#member(id)
    const config = this.config(id)
    member.log = new LineLog()
    member.server = await startServer({ config, log: member.log, ...(machine && { machine }) })
  }

  config(id: number): ServerConfig {
    return resolveConfig({ file: readConfigFile(this.#configFile(this.#member(id))) }).config
  }

  /** Sets keys of one member for its next start. */
  configure(id: number, settings: Readonly<Record<string, string | boolean>>): void {
    const file = this.#configFile(this.#member(id))
    const kept = readFileSync(file, 'utf8')
      .split('\n')
      .filter((line) => !Object.hasOwn(settings, line.split('=').at(0)!))
    const added = Object.entries(settings).map(([key, value]) => `${key}=${value}`)
    writeFileSync(file, [...kept, ...added].join('\n'))
  }

  /** The path of zoo.cfg, which is created if it is missing. */
  #configFile(member: InProcessMember): string {
    const { id, directory } = member
    const file = join(directory, 'zoo.cfg')
    if (!existsSync(file)) {
      mkdirSync(directory, { recursive: true })
      writeFileSync(join(directory, 'myid'), String(id))
      writeFileSync(file, this.#zooCfg(member))
    }
    return file
  }

  #zooCfg({ id, directory }: InProcessMember): string {
    const hasClientPort = this.#lines.at(id - 1)!.includes(';')
    return [
      `dataDir=${directory}`,
      ...(hasClientPort ? [] : ['clientPort=0', 'clientPortAddress=127.0.0.1']),
      'tickTime=200',
      'initLimit=20',
      'syncLimit=10',
      '4lw.commands.whitelist=*',
      ...this.#lines,
      this.#settings,
    ].join('\n')
  }

  async startAll(): Promise<void> {
    for (const id of this.ids) await this.start(id)
  }

  async stop(id: number): Promise<void> {
    const member = this.#member(id)
    const { server } = member
    member.server = undefined
    await server?.stop()
  }

  async stopAll(): Promise<void> {
    for (const id of this.ids) await this.stop(id)
  }

  /** Deletes the member's data, except for its ID. */
  wipe(id: number): void {
    rmSync(join(this.directory(id), 'version-2'), { recursive: true })
    rmSync(join(this.directory(id), 'groups'), { recursive: true, force: true })
  }

  directory(id: number): string {
    return this.#member(id).directory
  }

  server(id: number): RunningServer {
    return this.#member(id).server!
  }

  peerPorts(id: number): Record<'quorum' | 'election', number> {
    const [, quorum, election] = this.#lines.at(id - 1)!.split(':')
    return { quorum: Number(quorum), election: Number(election) }
  }

  /** A new session on a member. Its connection closes when the member stops. */
  client(id: number): Promise<RawSession> {
    return RawSession.open(this.port(id))
  }

  port(id: number): number {
    return this.#member(id).server!.port
  }

  log(id: number): LineLog {
    return this.#member(id).log
  }

  get running(): readonly number[] {
    return this.#members.filter(({ server }) => server !== undefined).map(({ id }) => id)
  }

  /** The member that leads, as soon as every running member serves in its epoch. */
  async leader(): Promise<number> {
    for (;;) {
      const seen = this.running.map((id) => ({
        id,
        log: this.log(id),
        from: this.log(id).lines.length,
      }))
      const modes = await Promise.all(
        this.running.map((id) => fourLetterWord(this.port(id), 'srvr')),
      )
      const leader = this.running.find((_, index) => modes.at(index)!.includes('Mode: leader'))
      if (leader !== undefined && modes.every((text) => text.includes('Mode: ')))
        if (this.running.every((id) => this.#epochOf(id) === this.#epochOf(leader))) return leader
      await Promise.race(seen.map(({ log, from }) => log.until('TERM_STARTED', { from })))
    }
  }

  /** Stops the leader, and waits until all other members have started a new term. */
  async stopLeader(leader: number): Promise<void> {
    const logs = this.running.filter((id) => id !== leader).map((id) => this.log(id))
    const terms = logs.map((log) => log.until('TERM_STARTED', { from: log.lines.length }))
    await this.stop(leader)
    await Promise.all(terms)
  }

  /** Writes through the first running member, and reads through all. */
  async assertReplicates(path: string, value: string = path): Promise<void> {
    await this.leader()
    for (const [index, id] of this.running.entries()) {
      const client = await this.client(id)
      if (index === 0) assert.equal((await client.create(path, value)).err, 0)
      await client.sync(path)
      assert.equal(await client.get(path), value)
      client.abandon()
    }
  }

  /** The epoch of the member's last term. */
  #epochOf(id: number): unknown {
    return this.log(id).lines.findLast(({ code }) => code === 'TERM_STARTED')?.fields?.['epoch']
  }

  #member(id: number): InProcessMember {
    return this.#members.at(id - 1)!
  }
}
