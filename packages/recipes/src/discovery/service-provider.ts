/**
 * Selects instances of one service by a strategy, from a cache of the registered instances.
 *
 * While the client is disconnected, the provider uses the instances that it last saw. Most of them probably still work, and the others are
 * detected by their errors.
 */
import { type CallOptions, type World, ZooKeeperError } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import type { Cache } from '../cache/cache.ts'
import { optionsClock } from '../foundation/options-clock.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { DownInstances, type DownPolicy } from './down-instances.ts'
import type { ServiceInstance } from './service-instance.ts'
import { type Candidate, type Strategy, type StrategyChoice, strategyOf } from './strategy.ts'

/** Options of a {@link ServiceProvider}. */
export interface ProviderOptions<P> {
  /** How the next instance is selected. Default 'roundRobin'. */
  readonly strategy?: StrategyChoice<P>
  /** When instances that cause errors are skipped. */
  readonly down?: DownPolicy
  /** Restricts the selection to instances for which this returns true. */
  readonly filter?: (instance: ServiceInstance<P>) => boolean
}

/**
 * Selects instances of one service from a watched local copy. While the client is disconnected, it
 * uses the instances it last saw. Create one with `ServiceDiscovery.provider`.
 */
export class ServiceProvider<P>
  implements AsyncIterable<readonly ServiceInstance<P>[]>, AsyncDisposable
{
  /** The name of the service. */
  readonly name: string
  readonly #cache: Cache<ServiceInstance<P>>
  readonly #strategy: Strategy<P>
  readonly #down: DownInstances
  readonly #filter: (instance: ServiceInstance<P>) => boolean
  readonly #inFlightById = new Map<string, number>()
  /** The candidates as of a revision of the cache, ordered by id. */
  #sorted: { readonly revision: number; readonly candidates: readonly Candidate<P>[] } | undefined

  constructor(
    name: string,
    zk: BytesClient,
    instances: Cache<ServiceInstance<P>>,
    options: ProviderOptions<P>,
  ) {
    this.name = name
    this.#cache = instances
    this.#strategy = strategyOf(options.strategy ?? 'roundRobin', zk.world.random)
    this.#down = new DownInstances(optionsClock(zk.world.clock), options.down ?? {})
    this.#filter = options.filter ?? (() => true)
    // The cache reports its own failure.
    warnOfUnreadable(instances, zk.world).catch(() => {})
  }

  /** Resolves when the instances have been loaded. There may be none. */
  async ready(options: CallOptions = {}): Promise<void> {
    await this.#cache.ready(options)
  }

  /** The error that keeps this view from being updated, if any. See {@link Cache.problem}. */
  get problem(): unknown {
    return this.#cache.problem
  }

  /**
   * The sorted names of the entries that are omitted from {@link instances}: they may not be read, are not an instance's JSON, or have a
   * payload that the schema rejects. Each also causes one warning, which has the reason.
   */
  get unreadable(): readonly string[] {
    const cache = this.#cache
    const isUnreadable = (name: string): boolean => !cache.node(childPath(cache.path, name))
    return cache.children().filter(isUnreadable).toSorted()
  }

  /** All registered instances, ordered by id, except the {@link unreadable} ones. */
  get instances(): readonly ServiceInstance<P>[] {
    return this.#candidates.map(({ instance }) => instance)
  }

  /**
   * Selects an instance. Those that have caused errors are skipped, unless no other is left.
   * @throws RecipeError NoInstance if none is available
   */
  next(): ServiceInstance<P> {
    const eligible = this.#candidates.filter(
      ({ instance }) => instance.enabled && this.#filter(instance),
    )
    if (eligible.length === 0)
      throw new RecipeError('NoInstance', {
        path: this.#cache.path,
        message: `No instance of ${this.name} is available (${this.instances.length} registered). Await ready() first, and check whether instances are disabled or filtered out.`,
      })
    const down = this.#down.ids()
    const working =
      down.size === 0 ? eligible : eligible.filter(({ instance }) => !down.has(instance.id))
    return this.#strategy(working.length > 0 ? working : eligible)
  }

  /**
   * Runs `job` with the next instance. If `job` throws, the error counts against that instance and
   * is rethrown.
   */
  async using<T>(job: (instance: ServiceInstance<P>) => Promise<T> | T): Promise<T> {
    const instance = this.next()
    this.#count(instance.id, 1)
    try {
      return await job(instance)
    } catch (error) {
      this.noteError(instance)
      throw error
    } finally {
      this.#count(instance.id, -1)
    }
  }

  /** Counts an error against an instance. See the `down` option. */
  noteError({ id }: ServiceInstance<P>): void {
    this.#down.note(id)
  }

  /**
   * Yields the current instances, and again after each change. A slow reader gets the latest state.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<
    readonly ServiceInstance<P>[],
    undefined,
    undefined
  > {
    await this.ready()
    await using changes = this.#cache.changes()
    yield this.instances
    for await (const change of changes) if (change.path !== this.#cache.path) yield this.instances
    return undefined
  }

  /** Stops watching the service. */
  async close(): Promise<void> {
    await this.#cache.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  get #candidates(): readonly Candidate<P>[] {
    const { revision } = this.#cache
    if (this.#sorted?.revision !== revision) {
      const instances = Array.from(this.#cache.nodes(), ({ value }) => value).toSorted(byId)
      this.#sorted = { revision, candidates: instances.map((it) => this.#candidateOf(it)) }
    }
    return this.#sorted.candidates
  }

  #candidateOf(instance: ServiceInstance<P>): Candidate<P> {
    return { instance, inFlightCount: this.#inFlightById.get(instance.id) ?? 0 }
  }

  #count(id: string, by: 1 | -1): void {
    const count = (this.#inFlightById.get(id) ?? 0) + by
    if (count === 0) this.#inFlightById.delete(id)
    else this.#inFlightById.set(id, count)
    if (this.#sorted === undefined) return
    const { revision, candidates } = this.#sorted
    const recount = (it: Candidate<P>): Candidate<P> =>
      it.instance.id === id ? this.#candidateOf(it.instance) : it
    this.#sorted = { revision, candidates: candidates.map(recount) }
  }
}

/** Warns once for each entry, until it is deleted or becomes valid. */
async function warnOfUnreadable<V>(instances: Cache<V>, world: World): Promise<void> {
  const reported = new Set<string>()
  for await (const change of instances) {
    const { path } = change
    if (change.type !== 'invalid') reported.delete(path)
    else if (path !== instances.path && !reported.has(path)) {
      reported.add(path)
      const { code, cause, message: reason } = change.error as ZooKeeperError
      // The message of a syntax error quotes the value, which may be secret.
      const why = cause instanceof SyntaxError ? 'It is not JSON.' : reason.replace(`${code}: `, '')
      const message = `The service provider skips ${path}. ${why}`
      world.warn?.(new ZooKeeperError(code, { path, message, cause }))
    }
  }
}

function byId(a: { readonly id: string }, b: { readonly id: string }): number {
  if (a.id === b.id) return 0
  return a.id < b.id ? -1 : 1
}
