/**
 * The marks with which an operator takes instances out of rotation. They are the value of the service's node:
 *
 *     {"version": 1, "disabled": ["ID", ...]}
 *
 * 1. Only the owner of an instance writes its node. It follows its mark, and writes `"enabled": false` while that is set.
 * 2. A mark outlives the instance's node and process. The service's node is a container, so the marks go with the last instance.
 * 3. An owner that outlives the service's node puts its mark back.
 */
import type { ValueCodec, Zxid } from '@quorate/client/core'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { isJsonObject, parseJson } from '@quorate/protocol/platform/json'
import { type Cache, cache } from '../cache/cache.ts'
import type { CacheChanges } from '../cache/cache-change.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import type { Limit } from '../foundation/limit.ts'
import { mayResume, pause, Setbacks } from '../foundation/outcome.ts'

const text = valueCodecOf('utf8') as ValueCodec<string>

/** The marked IDs, oldest first. Decoding throws for any other value, so that no update overwrites it. */
export const disabledIdsCodec: ValueCodec<readonly string[]> = {
  encode: (ids) =>
    text.encode(ids.length === 0 ? '' : JSON.stringify({ version: 1, disabled: ids })),
  decode(bytes) {
    if (bytes === null || bytes.length === 0) return []
    const value = parseJson(text.decode(bytes))
    const ids = isJsonObject(value) && value['version'] === 1 ? value['disabled'] : undefined
    if (Array.isArray(ids) && ids.every((id) => typeof id === 'string')) return ids
    throw new TypeError("A service's node must be empty or hold the list of its disabled instances")
  },
}

interface WatchedService {
  readonly node: Cache<readonly string[]>
  userCount: number
}

/** The instances of one client share the cache of their service's node, because a connection has a limited number of streams. */
const servicesByClient = new WeakMap<BytesClient, Map<string, WatchedService>>()

/** @returns the cache, and a function to call once when it is no longer needed */
function watchService(
  zk: BytesClient,
  path: string,
): readonly [Cache<readonly string[]>, release: () => Promise<void>] {
  const servicesByPath = servicesByClient.get(zk) ?? new Map<string, WatchedService>()
  const service = servicesByPath.get(path) ?? {
    node: cache(zk, path, { scope: 'node', codec: disabledIdsCodec }),
    userCount: 0,
  }
  servicesByClient.set(zk, servicesByPath.set(path, service))
  service.userCount++
  const release = async (): Promise<void> => {
    if (--service.userCount > 0) return
    servicesByPath.delete(path)
    await service.node.close()
  }
  return [service.node, release]
}

/** Follows the mark of one instance. If the service's node cannot be watched, the instance has no mark. */
export class DisabledMark implements AsyncDisposable {
  readonly #zk: BytesClient
  readonly #id: string
  readonly #service: Cache<readonly string[]>
  readonly #changes: CacheChanges<readonly string[]>
  readonly #listeners = new Set<() => void>()
  /** The version of the service's node that is known to have the mark. Undefined while there is no mark. */
  #setIn: { readonly czxid: Zxid; readonly mzxid: Zxid } | undefined
  #isClosed = false

  constructor(zk: BytesClient, { path, id }: { readonly path: string; readonly id: string }) {
    this.#zk = zk
    this.#id = id
    const [service, release] = watchService(zk, path)
    this.#service = service
    this.#changes = service.changes()
    // The cache reports its own failure, which ends the feed too.
    this.#follow()
      .finally(release)
      .catch(() => {})
  }

  get isSet(): boolean {
    return this.#setIn !== undefined
  }

  /** Waits through outages until {@link isSet} is known. @throws the limit's error */
  async ready(limit: Limit): Promise<void> {
    for (;;) {
      try {
        await this.#service.ready(limit.call)
        return this.#read()
      } catch (error) {
        limit.check()
        if (this.#isClosed || !mayResume(this.#zk, error, false)) return
      }
    }
  }

  /** Returns a function that stops listening. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    await this.#changes[Symbol.asyncDispose]()
  }

  async #follow(): Promise<void> {
    for await (const _ of this.#changes) {
      const node = this.#service.node(this.#service.path)
      if (this.isSet && node !== undefined && node.czxid !== this.#setIn?.czxid)
        this.#setIn = (await this.#restore()) ?? node
      this.#read()
    }
  }

  #read(): void {
    const node = this.#service.node(this.#service.path)
    const before = this.#setIn
    if (node === undefined) return
    if (node.value.includes(this.#id)) this.#setIn = node
    else if (node.czxid === before?.czxid && node.mzxid > before.mzxid) this.#setIn = undefined
    if (this.isSet !== (before !== undefined)) for (const listener of this.#listeners) listener()
  }

  /** @returns undefined if the servers refuse the write. The instance then stays disabled until the node is next written. */
  async #restore(): Promise<{ readonly czxid: Zxid; readonly mzxid: Zxid } | undefined> {
    const { path } = this.#service
    const setbacks = new Setbacks(this.#zk.world, `The mark of a disabled instance of ${path}`)
    const marked = (ids: readonly string[]): readonly string[] => [...new Set(ids).add(this.#id)]
    while (!this.#isClosed) {
      try {
        return (await this.#zk.update(path, marked, { codec: disabledIdsCodec })).stat
      } catch (error) {
        if (!mayResume(this.#zk, error, false)) break
        await pause(this.#zk, setbacks.failed(error))
      }
    }
    return undefined
  }
}
