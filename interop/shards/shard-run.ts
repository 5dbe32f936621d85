/** Five replicas that divide 60 items, and what their output shows. All times are from the machine's monotonic clock. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { until } from '../../harness/wait.ts'

export type Form = 'tasks' | 'shares'

export interface Event {
  readonly atMs: number
  readonly type: 'started' | 'aborted' | 'stopped'
  readonly item: string
  readonly replica: ChildProgram
}

export const replicaCount = 5
export const itemCount = 60
/** How long a task needs to stop. */
const stopMs = 300
export const replicaScript: string = join(import.meta.dirname, 'replica.ts')

export class ShardRun implements AsyncDisposable {
  /** The running replicas, oldest first. */
  readonly replicas: ChildProgram[] = []
  readonly #servers: string
  readonly #everyLife: ChildProgram[] = []
  readonly #killedAtMsByReplica = new Map<ChildProgram, number>()

  constructor(servers: string) {
    this.#servers = servers
  }

  async start(form: Form, script: string = replicaScript): Promise<void> {
    const args = ['--conditions=source', script, this.#servers, form, `${itemCount}`, `${stopMs}`]
    const replica = await ChildProgram.start({ command: process.execPath, args })
    this.replicas.push(replica)
    this.#everyLife.push(replica)
  }

  async terminateOldest(): Promise<void> {
    const replica = this.replicas.shift()!
    replica.signal('SIGTERM')
    assert.equal((await replica.exited).code, 0, replica.logTail())
  }

  async killOldest(): Promise<void> {
    const replica = this.replicas.shift()!
    await replica.kill()
    this.#killedAtMsByReplica.set(replica, nowMs())
  }

  /** Waits until the running replicas work on all items, in equal parts. */
  async awaitBalance(): Promise<void> {
    const share = itemCount / this.replicas.length
    await until(() =>
      this.replicas.every((it) => countOf(it, 'started') - countOf(it, 'aborted') === share),
    )
  }

  /** Oldest first. Of two events in one millisecond, a start comes last. */
  eventsSince(sinceMs: number): readonly Event[] {
    const rank = ({ type }: Event): number => Number(type === 'started')
    return this.#everyLife
      .flatMap(eventsOf)
      .filter(({ atMs }) => atMs >= sinceMs)
      .toSorted((a, b) => a.atMs - b.atMs || rank(a) - rank(b))
  }

  assertOneOwnerPerItem(): void {
    const ownerByItem = new Map<string, ChildProgram>()
    for (const { atMs, type, item, replica } of this.eventsSince(0)) {
      if (type === 'stopped') ownerByItem.delete(item)
      if (type !== 'started') continue
      const owner = ownerByItem.get(item)
      const freeAtMs = owner === undefined ? 0 : (this.#killedAtMsByReplica.get(owner) ?? Infinity)
      assert.ok(freeAtMs <= atMs, `${item} had two owners`)
      ownerByItem.set(item, replica)
    }
  }

  /** The longest time from the end of the work on an item to its next start. */
  longestIdleMsSince(sinceMs: number): number {
    const stoppedAtMsByItem = new Map<string, number>()
    let longestMs = 0
    for (const { atMs, type, item } of this.eventsSince(sinceMs)) {
      if (type === 'stopped') stoppedAtMsByItem.set(item, atMs)
      if (type === 'started')
        longestMs = Math.max(longestMs, atMs - (stoppedAtMsByItem.get(item) ?? atMs))
    }
    return longestMs
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#everyLife.map((replica) => replica.kill()))
  }
}

export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n)
}

function countOf(replica: ChildProgram, type: Event['type']): number {
  return eventsOf(replica).filter((it) => it.type === type).length
}

function eventsOf(replica: ChildProgram): readonly Event[] {
  return [...replica.output.matchAll(/^(\d+) (\w+) (\S+)\n/gm)].map(([, atMs, type, item]) => ({
    atMs: Number(atMs),
    type: type as Event['type'],
    item: item!,
    replica,
  }))
}
