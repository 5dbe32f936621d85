/**
 * Follows a subtree, and reports its state at the start and after each settled change.
 *
 * 1. A state is reported only after a server with a quorum has confirmed that it is complete and current. So an outage reports nothing.
 * 2. A state has each transaction whole, unless changes arrive faster than a watch can read them. The last state always has.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { mayPass } from '@quorate/client/passing-errors'
import { hasCode } from '@quorate/client/zookeeper-error'
import { cache } from '@quorate/recipes/cache/cache'
import { Condition } from '@quorate/recipes/foundation/condition'
import { warnOfDisconnects } from '../follow.ts'
import { withoutDeadline } from '../script-command.ts'
import { type SubtreeCache, subtreeJson } from './subtree-json.ts'
import type { Watching } from './watching.ts'

/** The JSON of a larger subtree approaches the longest string that Node allows. */
const nodesMax = 1_000_000
/** A subtree that never settles is reported after this many settling times. */
const settlingsMax = 10
/** Bounds the wait for a moment without a change in flight. */
const syncsMax = 50
const retryMs = 500

export class SettledStates implements AsyncDisposable {
  readonly #watching: Watching
  readonly #copy: SubtreeCache
  readonly #changes: Condition
  readonly #closing = new AbortController()
  /** When the first and the last change arrived that no reported state has. */
  #unreported: { readonly firstMs: number; readonly lastMs: number } | undefined

  constructor(watching: Watching) {
    const { zk, options } = watching
    this.#watching = watching
    this.#copy = cache(withoutDeadline(zk), options.path, { codec: 'bytes', nodesMax })
    this.#changes = new Condition(zk.world, options.path)
  }

  /** Never resolves. @throws ZooKeeperError; RecipeError CacheTooLarge */
  async follow(report: (json: string) => void): Promise<never> {
    const { zk, options, messages } = this.#watching
    using _ = warnOfDisconnects(zk, messages)
    this.#noteChanges().catch((error: unknown) => this.#changes.fail(error))
    await this.#copy.ready()
    if (this.#copy.size === 0) messages.warn(`${options.path} does not exist yet.`)
    for (;;) {
      await this.#catchUp()
      this.#unreported = undefined
      report(subtreeJson(this.#copy, options.skipsUnreadable))
      await this.#changes.until(() => this.#unreported !== undefined, 'watch')
      for (let leftMs = this.#settlesInMs; leftMs > 0; leftMs = this.#settlesInMs)
        await this.#pause(leftMs)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort()
    await this.#copy.close()
  }

  get #settlesInMs(): number {
    const { settleMs } = this.#watching.options
    const { firstMs, lastMs } = this.#unreported!
    return Math.min(lastMs + settleMs, firstMs + settlingsMax * settleMs) - performance.now()
  }

  async #noteChanges(): Promise<void> {
    for await (const _ of this.#copy.changes()) {
      const lastMs = performance.now()
      this.#unreported = { firstMs: this.#unreported?.firstMs ?? lastMs, lastMs }
      this.#changes.check()
    }
  }

  async #catchUp(): Promise<void> {
    for (let syncCount = 0; syncCount < syncsMax;) {
      try {
        await this.#copy.sync()
        if (this.#copy.isExact) return
        syncCount++
      } catch (error) {
        const isPassing = mayPass(error) || hasCode(error, 'SessionExpired')
        if (!isPassing || this.#watching.zk.state === 'closed') throw error
        await this.#pause(retryMs)
      }
    }
  }

  #pause(delayMs: number): Promise<void> {
    return delay(delayMs, undefined, { signal: this.#closing.signal })
  }
}
