/**
 * Heartbeats for a {@link FailureDetector}: an ephemeral node that this process rewrites periodically. Its value is a counter with no
 * further meaning.
 */
import type { Alarm, CallOptions } from '@quorate/client/core'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { childNamed } from '../foundation/container.ts'
import { optionsClock } from '../foundation/options-clock.ts'
import { Setbacks } from '../foundation/outcome.ts'
import { endBlock } from '../foundation/removal.ts'
import { type PersistentNode, persistentNode } from '../node/persistent-node.ts'

/** Options of {@link heartbeat}. */
export interface HeartbeatOptions {
  /** The member's id, unique within the group. */
  readonly id: string
  /** The time between heartbeats, in ms. Default 1000. */
  readonly intervalMs?: number
}

/**
 * Joins the group at `path` and starts sending heartbeats for failure detectors to watch.
 * @throws RangeError if `intervalMs` is not greater than 0
 */
export function heartbeat(
  zk: AnyZooKeeper,
  path: string,
  { id, intervalMs = 1_000 }: HeartbeatOptions,
): Heartbeat {
  if (!(intervalMs > 0))
    throw new RangeError(
      `Invalid heartbeat interval of ${intervalMs} ms. Use a number greater than 0.`,
    )
  const node = persistentNode(zk, childNamed(path, id), '0')
  return new Heartbeat(bytesClient(zk), node, intervalMs)
}

/** An ephemeral node that this process rewrites periodically. Create one with {@link heartbeat}. */
export class Heartbeat implements AsyncDisposable {
  readonly #client: BytesClient
  readonly #node: PersistentNode<string>
  readonly #intervalMs: number
  readonly #setbacks: Setbacks
  #alarm: Alarm | undefined
  #count = 0

  constructor(client: BytesClient, node: PersistentNode<string>, intervalMs: number) {
    this.#client = client
    this.#node = node
    this.#intervalMs = intervalMs
    this.#setbacks = new Setbacks(client.world, `The heartbeat of ${node.path}`)
    this.#schedule()
    // Cancel the timer, which would otherwise keep the process alive.
    void node.ended.then(() => this.#stop())
  }

  /** Resolves when this member's node exists. */
  ready(options: CallOptions = {}): Promise<void> {
    return this.#node.ready(options)
  }

  /** Stops the heartbeats and leaves the group. */
  async close(): Promise<void> {
    this.#stop()
    await this.#node.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(this.#client, this.close())
  }

  #stop(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
  }

  #schedule(): void {
    this.#alarm = optionsClock(this.#client.world.clock).wakeAfter(this.#intervalMs, () => {
      // A failed write is not repeated: the heartbeat is then late, which is what the detectors should notice.
      this.#node
        .set(String(++this.#count), { deadlineMs: this.#intervalMs })
        .catch((error: unknown) => this.#setbacks.failed(error))
      this.#schedule()
    })
  }
}
