/**
 * A process that makes more writes at once than servers keep outcomes for outside a burst, and often loses its connection while they are
 * in flight. The checkers judge the servers' answers through its tapped socket. The process itself checks what the library returns.
 */
import { type StateChange, type ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Host } from '../host.ts'
import type { ApplicationParts } from './application-process.ts'
import { JobProcess } from './job-process.ts'

/** Longer bursts reach no other code, and slow the run down. */
const writeCountMax = 2 * ordinaryWritesMax
/** Together they have about half as many writes as the rest of a run. Readers of streams could not catch up with many more. */
const burstCountMax = 4
const lossChance = 0.6
/** Long enough for the servers to apply most bursts, and shorter than the silence that makes a client leave. */
const lossMsMax = 300

export class BurstClient extends JobProcess {
  #nodeCount = 0

  constructor(host: Host, parts: ApplicationParts) {
    super(host, parts, 'burst client')
  }

  protected override open(): void {
    if (this.isStopping) return
    const zk = this.makeClient({ onExpired: 'end' })
    zk.on(
      'state',
      this.guarded(zk, ({ state }: StateChange) => {
        if (state === 'expired') this.openAnother()
      }),
    )
    zk.connect()
    this.loop(zk, () => this.#burst(zk))
  }

  async #burst(zk: ZooKeeper): Promise<void> {
    const path = await zk.create(`/${this.host.name}-${++this.#nodeCount}`, '')
    if (this.#nodeCount > burstCountMax) return await zk.delete(path)
    const length = this.random.between(ordinaryWritesMax + 1, writeCountMax)
    if (this.random.chance(lossChance)) this.lossMs = this.random.below(lossMsMax)
    const writes = Array.from({ length }, (_, at) => zk.set(path, String(at)))
    let versionMin = 0
    let versionMax = 0
    for (const result of await Promise.allSettled(writes)) {
      if (result.status === 'rejected') {
        if (!(result.reason instanceof ZooKeeperError)) throw result.reason
        if (result.reason.applied === 'unknown') versionMax++
        continue
      }
      const { version } = result.value
      assertInvariant(
        version > versionMin && version <= versionMax + 1,
        'each write of a burst is applied once, in order, and has its own result',
        path,
        version,
      )
      versionMin = versionMax = version
    }
    await zk.delete(path)
  }
}
