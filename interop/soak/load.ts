/**
 * A paced load that checks its own results. Its tree does not grow, and it stays below the default of 60 connections per address.
 *
 * - Every write names the version that the previous one left, so a lost write fails the next.
 * - A lock's holder creates a local directory, which fails if a second process holds the lock.
 * - Every activity waits for its watches, so a missed event stalls it.
 *
 * In each round, kazoo and Curator take a lock, set a watch, write from a new session, and wait for the event. They print the number of
 * finished rounds, and stop at the end of their input. Their main session holds another lock throughout.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { Mutex } from '@quorate/recipes'
import { ChildProgram } from '../../harness/child-program.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import { clientCommand } from '../recipes/contenders.ts'
import type { Servers } from './servers.ts'

const stallMsMax = 60_000
const range = (length: number): number[] => Array.from({ length }, (_, at) => at)

/** A failure is an uncaught error, which ends the run at once. */
export class Load {
  readonly counts: Record<'sessions' | 'events' | 'locks', number> = {
    sessions: 0,
    events: 0,
    locks: 0,
  }
  /** Of writes through server 1. The sampler empties it. */
  readonly latenciesMs: number[] = []
  readonly #servers: Servers
  readonly #directory: string
  readonly #stop = new AbortController()
  readonly #activities: Promise<void>[] = []
  readonly #versionByPath = new Map<string, number>()
  readonly #residents: readonly ZooKeeper[]

  constructor(servers: Servers, directory: string) {
    this.#servers = servers
    this.#directory = directory
    this.#residents = range(16).map((at) =>
      this.#connect(at === 0 ? servers.members[0]!.address : undefined),
    )
  }

  async start(): Promise<void> {
    const probe = this.#residents[0]!
    const writer = this.#residents[1]!
    await assert.rejects(writer.create('/ungranted'), { code: 'NoAuth' })
    for (const name of ['probe', 'settings', 'visitors', 'kazoo', 'curator', ...range(1_000)])
      await writer.create(`/soak/${name}`)
    for (const [at, zk] of this.#residents.entries()) {
      const lock = await new Mutex(zk, `/soak/held/${at}`).acquire()
      this.#repeat('a holder', 1_000, async () => assert.ok(lock.isHeld, `lock ${at} is lost`))
    }
    this.#repeat('the probe', 193, async () => {
      const startMs = performance.now()
      await this.#write(probe, '/soak/probe')
      this.latenciesMs.push(performance.now() - startMs)
    })
    // About 1.3 MiB/s, so that each cycle of faults includes a purge at the default of 1 GiB.
    this.#repeat('the bulk writer', 500, async (round) => {
      const paths = range(160).map((at) => `/soak/${(round * 160 + at) % 1_000}`)
      await Promise.all(paths.map((path) => this.#write(writer, path, 4_096)))
    })
    this.#repeat('the watchers', 1_000, async () => {
      const reads = await Promise.all(this.#residents.map((zk) => zk.getAndWatch('/soak/settings')))
      await this.#write(writer, '/soak/settings')
      for (const { changed } of reads) assert.equal((await changed).type, 'nodeDataChanged')
      this.counts.events += reads.length
    })
    for (const at of range(8))
      this.#repeat('a visitor', 3_000 + 37 * at, (round) => this.#visit(at, round))
    for (const [library, source] of [
      ['kazoo', 'kazoo_soak.py'],
      ['curator', 'CuratorSoak.java'],
    ] as const) {
      this.#activities.push(this.#runStockClient(library, source))
      for (const zk of this.#residents.slice(-2)) this.#contend(zk, library)
    }
  }

  /** Creates nodes during `work`. Then it reads each from every member, and deletes them. */
  async withWriteLoad(work: () => Promise<void>): Promise<void> {
    await using zk = this.#connect()
    const writes = new WriteLoad('/soak/writes', { pauseMs: 20 })
    writes.start(zk)
    await writes.awaitProgress()
    await work()
    await writes.stop()
    await this.#onEachMember((reader) => writes.verify(reader))
    await zk.delete('/soak/writes', { recursive: true })
  }

  async finish(): Promise<void> {
    this.#stop.abort()
    await Promise.all(this.#activities)
    await this.#onEachMember(async (reader) => {
      for (const [path, version] of this.#versionByPath) {
        const { value, stat } = await reader.getWithStat(path)
        assert.deepEqual([path, stat.version, Number.parseInt(value)], [path, version, version])
      }
      for (const at of this.#residents.keys())
        assert.equal((await reader.children(`/soak/held/${at}`)).length, 1)
    })
    await Promise.all(this.#residents.map((zk) => zk.close()))
  }

  #connect(hosts: string = this.#servers.connectString): ZooKeeper {
    this.counts.sessions++
    return new ZooKeeper(hosts, { tls: this.#servers.tls })
  }

  async #onEachMember(check: (reader: ZooKeeper) => Promise<unknown>): Promise<void> {
    for (const { address } of this.#servers.members) {
      await using reader = this.#connect(address)
      await reader.sync('/soak')
      await check(reader)
    }
  }

  async #write(zk: ZooKeeper, path: string, bytes = 100): Promise<void> {
    const version = this.#versionByPath.get(path) ?? 0
    await zk.set(path, `${version + 1} ${randomBytes(bytes / 2).toString('hex')}`, { version })
    this.#versionByPath.set(path, version + 1)
  }

  /** A short session that leaves a node and watches behind, on paths that never recur. Every tenth is left to expire. */
  async #visit(at: number, round: number): Promise<void> {
    await using zk = this.#connect()
    const path = `/soak/visitors/${at}-${round}`
    await Promise.all([
      zk.create(path, '', { ephemeral: true }),
      zk.addWatch(`${path}/tree`, { recursive: true }),
      zk.children(path, { watch: true }),
      ...range(30).map((child) => zk.exists(`${path}/${child}`, { watch: true })),
    ])
    const { changed } = await zk.getAndWatch(path)
    await delay(1_000)
    await this.#residents[at]!.set(path, '')
    assert.equal((await changed).type, 'nodeDataChanged')
    this.counts.events++
    assert.equal((await zk.exists(path))?.ephemeralOwner, zk.sessionId)
    if (round % 10 === at) await zk.handOver()
  }

  #contend(zk: ZooKeeper, layout: 'kazoo' | 'curator'): void {
    const mutex = new Mutex(zk, `/soak/${layout}/lock`, { layout })
    this.#repeat(`a rival of ${layout}`, 0, async () => {
      await using lock = await mutex.acquire()
      mkdirSync(join(this.#directory, layout))
      await delay(700)
      rmdirSync(join(this.#directory, layout))
      assert.ok(lock.isHeld, `the lock that is shared with ${layout} is lost`)
      this.counts.locks++
    })
  }

  async #runStockClient(library: string, source: string): Promise<void> {
    const { connectString, tls } = this.#servers
    const path = `/soak/${library}`
    const marker = join(this.#directory, library)
    const args = [connectString, tls.ca, tls.cert, path, marker]
    const program = await ChildProgram.start(
      clientCommand(join(import.meta.dirname, 'programs', source), args),
    )
    program.child.stderr!.on('data', (text: string) => appendFileSync(`${marker}.log`, text))
    this.#stop.signal.addEventListener('abort', () => program.child.stdin!.end())
    using watchdog = watchdogOf(library)
    for await (const line of createInterface(program.child.stdout!)) {
      watchdog.refresh()
      this.#versionByPath.set(path, Number(line))
      for (const name of ['sessions', 'events', 'locks'] as const) this.counts[name]++
    }
    assert.equal((await program.exited).code, 0, `${library}: ${program.logTail()}`)
  }

  #repeat(name: string, periodMs: number, step: (round: number) => Promise<void>): void {
    const loop = async (): Promise<void> => {
      using watchdog = watchdogOf(name)
      for (let round = 0; !this.#stop.signal.aborted; watchdog.refresh())
        await Promise.all([step(round++), delay(periodMs)])
    }
    this.#activities.push(loop())
  }
}

function watchdogOf(name: string): NodeJS.Timeout {
  return setTimeout(() => assert.fail(`no progress of ${name} for ${stallMsMax} ms`), stallMsMax)
}
