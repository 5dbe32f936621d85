/**
 * Finds out whether the servers have lost data that this client has seen, for example because they were wiped. A server turns such a client
 * away without a reason, as it does while it has no leader or merely lags. A session that has seen nothing can tell these cases apart.
 *
 * The client must not use such an ensemble: its fencing tokens would fall, and finished jobs would run again.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import * as operations from '../calls/operations.ts'
import { type Clock, describeServer, type ServerAddress } from '../world.ts'
import { unless } from '../zookeeper-error.ts'
import type { Session } from './session.ts'

export interface CheckOwner {
  readonly clock: Clock
  /** Returns a new session that has seen nothing, and dials only this server, once. */
  probe(server: ServerAddress): Session
  /** The latest zxid that the client has seen. */
  seenZxid(): Zxid
  dataLost(evidence: DataLoss): void
}

/** The `cause` of a client that has closed itself, because the servers have lost data. */
export class DataLoss extends Error {
  override readonly name = 'DataLoss'

  constructor(server: ServerAddress, zxid: Zxid, seenZxid: Zxid) {
    super(
      `the servers have lost data: the ensemble of ${describeServer(server)} is at zxid 0x${zxid.toString(16)}, but this client has seen 0x${seenZxid.toString(16)}. It was wiped or replaced, so fencing tokens would fall. Restore its data, or restart this program to accept the loss`,
    )
  }
}

/** The time before the first check, and between two checks. An ordinary change of leader is over sooner. */
const intervalMs = 1_500
const root = { server: '/', client: '/' }

export class DataLossCheck {
  readonly #owner: CheckOwner
  /** Undefined unless servers are turning the client away. */
  #dueAtMs: number | undefined
  #isChecking = false

  constructor(owner: CheckOwner) {
    this.#owner = owner
  }

  connected(): void {
    this.#dueAtMs = undefined
  }

  turnedAway(server: ServerAddress): void {
    const nowMs = this.#owner.clock.nowMs()
    this.#dueAtMs ??= nowMs + intervalMs
    if (nowMs < this.#dueAtMs || this.#isChecking || this.#owner.seenZxid() === 0) return
    this.#dueAtMs = nowMs + intervalMs
    void this.#check(server)
  }

  async #check(server: ServerAddress): Promise<void> {
    const seenZxid = this.#owner.seenZxid()
    const probe = this.#owner.probe(server)
    this.#isChecking = true
    const zxid = await committedZxid(probe).catch(() => Infinity)
    await probe.close({ deadlineMs: intervalMs })
    this.#isChecking = false
    if (zxid >= seenZxid || this.#dueAtMs === undefined) return
    codeProbe('client.finds-data-lost')
    this.#owner.dataLost(new DataLoss(server, zxid, seenZxid))
  }
}

/** A zxid at or after every transaction that the ensemble had committed before this call. */
async function committedZxid(probe: Session): Promise<Zxid> {
  // A deposed Apache ZooKeeper leader can answer a `sync`, but it cannot commit a transaction.
  const check = operations.multi([{ type: OpCode.check, path: '/', version: -1 }])
  await unless(probe.submit(check), 'NoAuth')
  await probe.submit(operations.sync(root))
  return probe.seen.last
}
