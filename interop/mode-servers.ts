/**
 * Three voters with scheduled backups and an administrator. Their mode has the words of `INTEROP_MIRROR`, and `joined`, `no-backups`,
 * `slow-disk` (20 ms per fsync) or `distant` (round trips of 100 ms between servers that have not joined).
 */
import assert from 'node:assert/strict'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ZooKeeper } from '@quorate/client'
import { PartitionOperator } from '../harness/partition-operator.ts'
import { Conditions } from '../bench/servers/conditions.ts'
import { adminSettings } from '../harness/admin-api.ts'
import { Ensemble } from '../harness/ensemble.ts'
import { JoinedCluster, promptAutopilot } from '../harness/joined-cluster.ts'
import { quorate, type QuorateProgram } from '../harness/quorate-server.ts'
import { scratchDirectory } from '../harness/scratch.ts'
import type { ServerGroup } from '../harness/server-group.ts'
import { type ServerOptions, type ServerProcess, withDefaults } from '../harness/server-process.ts'
import { type MirrorMode, mirrorMode } from './changes/mirror-mode.ts'

export class ModeServers implements AsyncDisposable {
  readonly mode: MirrorMode
  readonly backups: string = scratchDirectory('backups')
  group!: ServerGroup<ServerProcess>
  readonly #words: readonly string[]
  readonly #conditions: Conditions
  readonly #clients: ZooKeeper[] = []

  /** @param testWords further words that the caller understands */
  constructor(name: string, testWords: readonly string[] = []) {
    const ownWords = new Set(['joined', 'no-backups', 'slow-disk', 'distant', ...testWords])
    this.#words = name.split(',')
    this.mode = mirrorMode(this.#words.filter((word) => !ownWords.has(word)).join())
    this.#conditions = new Conditions({ fsyncMs: this.has('slow-disk') ? 20 : 0, rttMs: 100 })
  }

  has(word: string): boolean {
    return this.#words.includes(word)
  }

  async start(
    lines: readonly string[],
    programs: readonly QuorateProgram[] = [quorate, quorate, quorate],
    environment: ServerOptions['environment'] = {},
  ): Promise<ServerGroup<ServerProcess>> {
    const backups = [`quorate.backup.dir=${this.backups}`, 'quorate.backup.interval=1m']
    const defaults = [
      ...this.mode.configuration.filter(
        (line) => !/^(?:tickTime|snap|autopurge|quorate\.storage\.)/.test(line),
      ),
      ...(this.has('no-backups') ? [] : backups),
      ...Object.entries(adminSettings).map((setting) => setting.join('=')),
      ...(this.has('joined') ? promptAutopilot : []),
    ]
    const configuration = withDefaults(defaults, lines)
    const options = { configuration, environment, wrapper: await this.#conditions.wrapper('libc') }
    await (this.has('joined')
      ? this.#join(options, programs)
      : this.#startStatic(options, programs))
    await this.awaitSettled()
    return this.group
  }

  /** The client is closed with the servers. */
  connect(
    options: { readonly onExpired?: 'renew' } = {},
    hosts: string = this.group.connectString,
  ): ZooKeeper {
    const zk = new ZooKeeper(hosts, { ...this.mode.clientOptions, timeout: 30_000, ...options })
    this.#clients.push(zk)
    return zk
  }

  /** Replaces the member's disk, and returns as soon as it serves. */
  async wipe(member: ServerProcess): Promise<void> {
    await member.kill()
    for (const name of readdirSync(member.dataDirectory))
      if (name !== 'myid' || this.has('joined'))
        rmSync(join(member.dataDirectory, name), { recursive: true })
    await this.group.awaitLeader()
    await member.restart()
  }

  /** Waits until any one member may fail. */
  async awaitSettled(): Promise<void> {
    if (this.group instanceof JoinedCluster) await this.group.awaitVoters()
    if (!this.mode.isPartitioned) return
    await using operator = new PartitionOperator(this.group.connectString)
    await operator.untilSettled()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((zk) => zk.close()))
    await this.group?.dispose()
    this.#conditions[Symbol.dispose]()
  }

  async #join(options: ServerOptions, programs: readonly QuorateProgram[]): Promise<void> {
    assert.ok(!this.has('distant'), 'joined servers cannot be reached through a proxy')
    const cluster = (this.group = new JoinedCluster(options))
    for (const program of programs) await (await cluster.add(program)).awaitServing()
  }

  async #startStatic(options: ServerOptions, voters: readonly QuorateProgram[]): Promise<void> {
    const ensemble = (this.group = await Ensemble.create({ ...options, voters }))
    if (this.has('distant')) await separate(ensemble, this.#conditions)
    await ensemble.startInOrder([1, 2, 3])
  }
}

/** Routes the links between members that have not started through the proxies of `conditions`. */
export async function separate({ members }: Ensemble, conditions: Conditions): Promise<void> {
  for (const { id, address, settings } of members) {
    const ports = await Promise.all(
      [settings.quorumPort, settings.electionPort].map((port) => conditions.distantPort(port)),
    )
    for (const other of members)
      if (other.id !== id)
        other.configure(`server.${id}`, `127.0.0.1:${ports.join(':')};${address}`)
  }
}
