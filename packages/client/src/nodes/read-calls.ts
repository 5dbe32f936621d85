/** The single-request reads of one view: resolves the path, registers the watch and decodes the result. `zookeeper.ts` documents them. */
import type { Acl } from '@quorate/protocol/client/acl'
import { nodeTypeNames } from '@quorate/protocol/client/node-type'
import type { Stat } from '@quorate/protocol/client/stat'
import { type CallOptions, withResult } from '../calls/call.ts'
import type { Caller } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import type { ClientCodec, CodecOption, PathCodecs } from '../codecs/codecs-by-path.ts'
import type { ReadOptions, WatchOptions } from '../options.ts'
import { isWatched, type WatchCalls } from '../watches/watch-calls.ts'
import type { LazyChildren } from './lazy-children.ts'
import { readOp, type ReadRequest, readResult } from './multi-read.ts'

/** A node's value and the metadata that was read with it. */
export interface ValueWithStat<V> {
  readonly value: V
  readonly stat: Stat
}

/** How a node was created. `ttl` is in milliseconds. */
export type NodeType =
  | { readonly type: 'persistent' | 'ephemeral' | 'container' }
  | { readonly type: 'ttl'; readonly ttl: number }

type ValueOptions = WatchOptions & CodecOption<ClientCodec>

export class ReadCalls {
  readonly #caller: Caller
  readonly #codecs: PathCodecs
  readonly #watchCalls: WatchCalls

  constructor(caller: Caller, codecs: PathCodecs, watchCalls: WatchCalls) {
    this.#caller = caller
    this.#codecs = codecs
    this.#watchCalls = watchCalls
  }

  get<V>(path: string, options: ValueOptions): Promise<V> {
    return this.#caller.read(options, () => {
      const node = this.#caller.chroot.resolve(path)
      const hooks = this.#watchCalls.ofRead('data', node, options)
      const decode = (data: Uint8Array | null): V =>
        this.#codecs.decode(path, data, options.codec) as V
      return operations.getValue(node, isWatched(options), decode, hooks)
    })
  }

  getWithStat<V>(path: string, options: ValueOptions): Promise<ValueWithStat<V>> {
    return this.#caller.read(options, () => {
      const node = this.#caller.chroot.resolve(path)
      const hooks = this.#watchCalls.ofRead('data', node, options)
      return withResult(operations.getData(node, isWatched(options), hooks), ({ data, stat }) => ({
        value: this.#codecs.decode(path, data, options.codec) as V,
        stat,
      }))
    })
  }

  exists(path: string, options: WatchOptions): Promise<Stat | null> {
    return this.#caller.read(options, () => {
      const node = this.#caller.chroot.resolve(path)
      const hooks = this.#watchCalls.ofExists(node, options)
      return operations.exists(node, isWatched(options), hooks)
    })
  }

  children(path: string, options: WatchOptions): Promise<readonly string[]> {
    return this.#caller.read(options, () => {
      const node = this.#caller.chroot.resolve(path)
      const hooks = this.#watchCalls.ofRead('child', node, options)
      return operations.getChildren(node, isWatched(options), hooks)
    })
  }

  childrenWithStat(
    path: string,
    options: WatchOptions,
  ): Promise<{ readonly children: readonly string[]; readonly stat: Stat }> {
    return this.#caller.read(options, () => {
      const node = this.#caller.chroot.resolve(path)
      const hooks = this.#watchCalls.ofRead('child', node, options)
      return operations.getChildrenWithStat(node, isWatched(options), hooks)
    })
  }

  lazyChildren(path: string, options: ReadOptions): Promise<LazyChildren> {
    return this.#caller.read(options, () =>
      operations.getLazyChildren(this.#caller.chroot.resolve(path)),
    )
  }

  getAcl(
    path: string,
    options: ReadOptions,
  ): Promise<{ readonly acl: readonly Acl[]; readonly stat: Stat }> {
    return this.#caller.read(options, () =>
      withResult(operations.getAcl(this.#caller.chroot.resolve(path)), ({ acl, stat }) => ({
        acl: acl ?? [],
        stat,
      })),
    )
  }

  multiRead<R>(requests: readonly ReadRequest[], options: ReadOptions): Promise<R> {
    return this.#caller.read(options, () =>
      withResult(
        operations.multiRead(requests.map((request) => readOp(request, this.#caller.chroot))),
        (results) =>
          requests.map((request, i) => readResult(request, results[i], this.#codecs)) as R,
      ),
    )
  }

  ephemerals(prefix: string, options: CallOptions): Promise<readonly string[]> {
    const { chroot } = this.#caller
    return this.#caller.call(options, () => {
      const { client } = chroot.resolve(prefix, true)
      const listed = operations.getEphemerals({ server: chroot.toServer(client), client })
      // The server matches by string prefix, so it also returns /app2 for the chroot /app.
      return withResult(listed, (paths) =>
        paths.filter((path) => chroot.contains(path)).map((path) => chroot.toClient(path)),
      )
    })
  }

  nodeType(path: string, options: CallOptions): Promise<NodeType> {
    return this.#caller.call(options, () =>
      withResult(operations.getNodeType(this.#caller.chroot.resolve(path)), (reply): NodeType => {
        const type = nodeTypeNames[reply.type] ?? 'persistent'
        return type === 'ttl' ? { type, ttl: reply.ttl } : { type }
      }),
    )
  }

  allChildrenNumber(path: string, options: ReadOptions): Promise<number> {
    return this.#caller.read(options, () =>
      operations.getAllChildrenNumber(this.#caller.chroot.resolve(path)),
    )
  }
}
