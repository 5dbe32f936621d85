/**
 * The features of one server, in the order in which they start.
 *
 * 1. No two features answer the same question or provide the same service.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { answerFrom, type Questions } from '../ensemble/peer-questions.ts'
import type { Feature, FeatureServices, FeatureWith } from './feature.ts'
import type { ServerObservers } from './server-observers.ts'

export class FeatureList {
  readonly services: FeatureServices = {}
  readonly #features: Feature[] = []
  readonly #questions: Questions = {}
  readonly #observers: ServerObservers

  constructor(observers: ServerObservers) {
    this.#observers = observers
  }

  /** @returns the feature's view */
  add<View>(feature: FeatureWith<View>): View
  add(feature: Feature): void
  add(feature: Feature): unknown {
    this.#features.push(feature)
    merge(this.#questions, feature.questions)
    merge(this.services, feature.services)
    if (feature.observer !== undefined) this.#observers.add(feature.observer)
    return feature.view
  }

  /** A service that every server has. */
  required<Name extends keyof FeatureServices>(name: Name): NonNullable<FeatureServices[Name]> {
    const service = this.services[name]
    assertInvariant(service !== undefined, 'a feature provides the service', name)
    return service
  }

  opening(): void {
    for (const feature of this.#features) feature.opening?.()
  }

  start(): Promise<unknown> {
    return Promise.all(this.#features.map(async (feature) => await feature.start?.()))
  }

  ticked(): void {
    for (const feature of this.#features) feature.ticked?.()
  }

  reloaded(): Promise<unknown> {
    return Promise.all(this.#features.map(async (feature) => await feature.reloaded?.()))
  }

  stop(): Promise<unknown> {
    return Promise.all(this.#features.toReversed().map(async (feature) => await feature.stop?.()))
  }

  close(): Promise<unknown> {
    return Promise.all(this.#features.toReversed().map(async (feature) => await feature.close?.()))
  }

  /** Answers another member. Resolves with undefined if the question is unknown or malformed. */
  async answer(question: unknown): Promise<object | undefined> {
    return await answerFrom(this.#questions, question)
  }
}

function merge<Table extends object>(table: Table, additions: Table | undefined): void {
  for (const name of Object.keys(additions ?? {}))
    assertInvariant(!Object.hasOwn(table, name), 'only one feature provides a name', name)
  Object.assign(table, additions)
}
