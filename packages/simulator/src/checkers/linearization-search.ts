/**
 * Searches for a linearization of a history, following Wing and Gong (1993), with Lowe's memoization (2017) of failed attempts, keyed by
 * the set of linearized operations and the state. As in Porcupine, the search walks a list of requests and replies, and lifts each
 * operation out of the list when it is linearized.
 *
 * 1. An operation takes effect at one moment between its request and its reply.
 * 2. An operation without a reply takes effect at any moment after its request, or never.
 * 3. The work is bounded. A search that reaches the limit returns `undecided`.
 *
 * An operation that cannot change the state, such as a read, is linearized as soon as it matches the state: any valid order that has it
 * later is also valid with it here. Without this rule, the search would try every subset of a dozen concurrent reads.
 */

export interface TimedOperation {
  /** Times are increasing numbers, and no two are equal. */
  readonly invokedAt: number
  /** Infinity: no reply came. */
  readonly returnedAt: number
}

/** The behaviour of the operations when they run one at a time. */
export interface SequentialModel<State, Operation> {
  readonly initial: State
  /** The state after the operation, or undefined if its observed outcome is impossible in this state. */
  step(state: State, operation: Operation): { readonly state: State } | undefined
  /** Whether the operation leaves unchanged every state in which its observed outcome is possible. */
  isRead(operation: Operation): boolean
  /** Equal for equal states. */
  key(state: State): string
}

export type Verdict = 'yes' | 'no' | 'undecided'

/** Steps that are tried before the search gives up. */
const stepsMax = 400_000

/** A request or a reply, in a list ordered by time. */
interface Entry<Operation> {
  readonly operation: Operation
  readonly index: number
  /** Set only for a request that was answered. */
  readonly reply: Entry<Operation> | undefined
  readonly isReply: boolean
  before: Entry<Operation> | undefined
  next: Entry<Operation> | undefined
}

interface Taken<State, Operation> {
  readonly entry: Entry<Operation>
  readonly before: State
  /** Whether this step is a backtracking point, because another order could be the right one. */
  readonly isChoice: boolean
}

export function findLinearization<State, Operation extends TimedOperation>(
  model: SequentialModel<State, Operation>,
  chronicle: readonly Operation[],
): Verdict {
  return new Search(model, chronicle).run()
}

class Search<State, Operation extends TimedOperation> {
  readonly #model: SequentialModel<State, Operation>
  readonly #done: Uint32Array
  readonly #tried = new Set<string>()
  readonly #taken: Taken<State, Operation>[] = []
  #first: Entry<Operation> | undefined
  #answeredLeft: number

  constructor(model: SequentialModel<State, Operation>, chronicle: readonly Operation[]) {
    this.#model = model
    this.#done = new Uint32Array((chronicle.length + 31) >> 5)
    this.#first = listOf(chronicle)
    this.#answeredLeft = chronicle.filter(({ returnedAt }) => returnedAt !== Infinity).length
  }

  run(): Verdict {
    let state = this.#model.initial
    let at = this.#first
    for (let steps = 0; this.#answeredLeft > 0; steps++) {
      if (steps === stepsMax) return 'undecided'
      if (at === undefined || at.isReply) {
        // The operation that returns here could not be linearized before its reply, so the last choice was wrong.
        const last = this.#takeBack()
        if (last === undefined) return 'no'
        state = last.before
        at = last.entry.next
        continue
      }
      const after = this.#model.step(state, at.operation)
      const isChoice = !this.#model.isRead(at.operation)
      if (after === undefined || (isChoice && !this.#isNew(at, after.state))) {
        at = at.next
        continue
      }
      this.#taken.push({ entry: at, before: state, isChoice })
      this.#lift(at)
      state = after.state
      at = this.#first
    }
    return 'yes'
  }

  /** Undoes all steps up to and including the last choice. */
  #takeBack(): Taken<State, Operation> | undefined {
    for (let last = this.#taken.pop(); last !== undefined; last = this.#taken.pop()) {
      this.#putBack(last.entry)
      if (last.isChoice) return last
    }
    return undefined
  }

  /** Whether this combination of linearized operations and resulting state has not been tried yet. Records it as tried. */
  #isNew({ index }: Entry<Operation>, state: State): boolean {
    this.#flip(index)
    const key = `${this.#done.join(' ')} ${this.#model.key(state)}`
    this.#flip(index)
    if (this.#tried.has(key)) return false
    this.#tried.add(key)
    return true
  }

  #flip(index: number): void {
    this.#done[index >> 5]! ^= 1 << (index & 31)
  }

  #lift(entry: Entry<Operation>): void {
    this.#flip(entry.index)
    this.#unlink(entry)
    if (entry.reply === undefined) return
    this.#unlink(entry.reply)
    this.#answeredLeft--
  }

  #putBack(entry: Entry<Operation>): void {
    this.#flip(entry.index)
    if (entry.reply !== undefined) {
      this.#link(entry.reply)
      this.#answeredLeft++
    }
    this.#link(entry)
  }

  #unlink(entry: Entry<Operation>): void {
    if (entry.before === undefined) this.#first = entry.next
    else entry.before.next = entry.next
    if (entry.next !== undefined) entry.next.before = entry.before
  }

  /** Undoes the last {@link #unlink}. */
  #link(entry: Entry<Operation>): void {
    if (entry.before === undefined) this.#first = entry
    else entry.before.next = entry
    if (entry.next !== undefined) entry.next.before = entry
  }
}

interface Moment<Operation> {
  readonly at: number
  readonly entry: Entry<Operation>
}

/** At equal times, requests sort before replies, so the operations count as overlapping. */
function byTime(a: Moment<unknown>, b: Moment<unknown>): number {
  return a.at - b.at || Number(a.entry.isReply) - Number(b.entry.isReply)
}

/** Builds a linked list of the requests and replies, ordered by time. */
function listOf<Operation extends TimedOperation>(
  chronicle: readonly Operation[],
): Entry<Operation> | undefined {
  const moments: Moment<Operation>[] = []
  for (const [index, operation] of chronicle.entries()) {
    const { invokedAt, returnedAt } = operation
    const links = { before: undefined, next: undefined }
    let reply: Entry<Operation> | undefined
    if (returnedAt !== Infinity) {
      reply = { operation, index, reply: undefined, isReply: true, ...links }
      moments.push({ at: returnedAt, entry: reply })
    }
    moments.push({ at: invokedAt, entry: { operation, index, reply, isReply: false, ...links } })
  }
  moments.sort(byTime)
  for (const [i, { entry }] of moments.entries()) {
    entry.before = moments[i - 1]?.entry
    entry.next = moments[i + 1]?.entry
  }
  return moments[0]?.entry
}
