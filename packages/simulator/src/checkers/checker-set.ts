/** Passes each observation to the checkers that read its type, in their order. */
import type { Observation } from '../history/observation.ts'
import { type Checker, isRead } from './checker.ts'

/** A checker's bound `observe` method. Checkers differ in object shape, so a method lookup would cost more than many checks do. */
interface Reader {
  readonly checker: string
  readonly observe: Checker['observe']
}

type Violate = (checker: string, message: string) => void

export class CheckerSet {
  readonly #checkers: Checker[] = []
  readonly #violate: Violate
  readonly #readersByType = new Map<Observation['type'], readonly Reader[]>()

  constructor(violate: Violate) {
    this.#violate = violate
  }

  add(checkers: readonly Checker[]): this {
    this.#checkers.push(...checkers)
    this.#readersByType.clear()
    return this
  }

  observe(observation: Observation, atUs: number): void {
    const readers = this.#readersByType.get(observation.type) ?? this.#findReaders(observation)
    for (let at = 0; at < readers.length; at++) {
      const { checker, observe } = readers[at]!
      const message = observe(observation, atUs)
      if (message !== undefined) this.#violate(checker, message)
    }
  }

  #findReaders(observation: Observation): readonly Reader[] {
    const readers = this.#checkers
      .filter((checker) => isRead(checker, observation))
      .map((checker) => ({ checker: checker.name, observe: checker.observe.bind(checker) }))
    this.#readersByType.set(observation.type, readers)
    return readers
  }
}
