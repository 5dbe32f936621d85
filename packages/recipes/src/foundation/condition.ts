/** Lets callers wait for a condition, each with its own signal and deadline. */
import type { CallOptions, World } from '@quorate/client/core'
import { Limit } from './limit.ts'

interface Waiter {
  wake(): void
  fail(error: unknown): void
}

export class Condition {
  readonly #world: World
  readonly #path: string
  readonly #waiters = new Set<Waiter>()
  #end: { readonly error: unknown } | undefined

  constructor(world: World, path: string) {
    this.#world = world
    this.#path = path
  }

  /** @throws the limit's error, or what {@link fail} was given */
  async until(isMet: () => boolean, op: string, options: CallOptions = {}): Promise<void> {
    using limit = Limit.ofCall(this.#world, options, { op, path: this.#path })
    await this.within(limit, isMet)
  }

  /** Like {@link until}, for a job that already has a limit. */
  async within(limit: Limit, isMet: () => boolean): Promise<void> {
    limit.check()
    for (;;) {
      if (this.#end !== undefined) throw this.#end.error
      if (isMet()) return
      await limit.wait((wake, fail) => {
        const waiter = { wake, fail }
        this.#waiters.add(waiter)
        return [() => this.#waiters.delete(waiter)]
      })
    }
  }

  /** Makes all waiters evaluate their conditions again. */
  check(): void {
    for (const waiter of this.#waiters) waiter.wake()
  }

  /** Rejects all current and future waiters. */
  fail(error: unknown): void {
    this.#end ??= { error }
    for (const waiter of this.#waiters) waiter.fail(error)
  }
}
