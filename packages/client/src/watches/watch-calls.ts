/** The calls of one view that set and remove watches, and the listeners of those watches. */
import { errorName } from '@quorate/protocol/client/error-code'
import { WatcherType } from '@quorate/protocol/client/watch-event'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Caller } from '../calls/caller.ts'
import { asOwn, type Operation } from '../calls/call.ts'
import type { Change, ChangeListener, ChangeType } from './change.ts'
import { defer } from '../emitter.ts'
import { OneShotWatch, type Watched } from './one-shot-watch.ts'
import * as operations from '../calls/operations.ts'
import type { NodePath } from '../calls/operations.ts'
import type {
  AddWatchOptions,
  RemoveWatchesOptions,
  WatchOptions,
  WatchStreamOptions,
} from '../options.ts'
import type { Watcher, WatchingView } from '../session/shared-session.ts'
import type { WatchKind } from './watch-registry.ts'
import { WatchStream } from './watch-stream.ts'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

type PersistentKind = 'persistent' | 'persistentRecursive'

/** The placeholder listener for watches that are reported only through the `change` event. */
const onlyEmitted: ChangeListener = () => {}

export class WatchCalls implements WatchingView {
  readonly #caller: Caller
  readonly #emit: ChangeListener
  readonly #streams = new Set<WatchStream>()
  /** The functions that stop the pending one-shot watches. */
  readonly #oneShots = new Set<() => Promise<void>>()
  readonly #watchersByListener = new WeakMap<ChangeListener, Watcher>()
  #isClosed = false

  /** @param emit receives each change once, before the listeners */
  constructor(caller: Caller, emit: ChangeListener) {
    this.#caller = caller
    this.#emit = emit
  }

  changed(
    type: ChangeType,
    serverPath: string,
    zxid: Zxid | undefined,
    listeners: readonly ChangeListener[],
  ): void {
    const change: Change = { type, path: this.#caller.chroot.toClient(serverPath), zxid }
    this.#emit(change)
    for (const listener of listeners) defer(() => listener(change))
  }

  /** Registers the watch of a read once the server has accepted it. */
  ofRead(
    kind: OneShotKind,
    node: NodePath,
    options: WatchOptions,
  ): operations.WatchHooks | undefined {
    const listener = listenerOf(options)
    if (listener === undefined) return undefined
    const watcher = this.#boundWatcherOf(listener)
    return this.#hooksOf(kind, node, (err) => {
      if (err === 0) this.#add(kind, node, watcher)
    })
  }

  /** Like {@link ofRead}, but `exists` also watches for the creation of a missing node. */
  ofExists(node: NodePath, options: WatchOptions): operations.WatchHooks | undefined {
    const listener = listenerOf(options)
    if (listener === undefined) return undefined
    const watcher = this.#boundWatcherOf(listener)
    return this.#hooksOf('data', node, (err) => {
      if (err === 0) this.#add('data', node, watcher)
      else if (errorName(err) === 'NoNode') this.#add('exist', node, watcher)
    })
  }

  addWatch(path: string, options: AddWatchOptions): Promise<void> {
    return this.#caller.call(options, () => {
      const node = this.#caller.chroot.resolve(path)
      const watcher = this.#boundWatcherOf(asListener(options.listener ?? onlyEmitted))
      return this.#addWatch(node, watchKind(options), watcher)
    })
  }

  removeWatches(path: string, options: RemoveWatchesOptions): Promise<void> {
    return this.#caller.call(options, () => {
      const node = this.#caller.chroot.resolve(path)
      const type = WatcherType[options.type ?? 'any']
      const { shared } = this.#caller
      const mayBeNeeded =
        shared.watches.isExpected(type, node.server) ||
        shared.watches.listeners(type, node.server).some(({ isOwned }) => isOwned)
      if (mayBeNeeded) return this.#removeListeners(node, type)
      return operations.removeWatches(node, type, {
        watch: { action: 'remove', type, path: node.server },
        answered: (err) => {
          if (err === 0) shared.forgetWatches(node.server, type)
        },
      })
    })
  }

  /**
   * Removes the application's listeners, and then only those of the server's watches that nothing else needs. The request itself has no
   * effect. It orders the removal after the pending requests that set watches.
   */
  #removeListeners(node: NodePath, type: WatcherType): Operation<void> {
    const { shared } = this.#caller
    const answered = (err: number): void => {
      if (err !== 0 && errorName(err) !== 'NoWatcher') return
      if (!shared.watches.isRegistered(type, node.server))
        throw new ZooKeeperError('NoWatcher', { op: 'removeWatches', path: node.client })
      const registered = [...new Set(Object.values(registries))].filter((it) =>
        shared.watches.isRegistered(it.type, node.server),
      )
      shared.forgetWatches(node.server, type)
      for (const registry of registered) defer(() => void this.#removeUnwanted(node, registry))
    }
    return {
      // Servers before 3.9 do not know the persistent types.
      ...operations.checkWatches(node, WatcherType.any),
      name: 'removeWatches',
      answered,
      answerOf: (code) => (code === 'NoWatcher' ? { value: undefined } : undefined),
    }
  }

  watch(path: string, options: WatchStreamOptions): WatchStream {
    const kind = watchKind(options)
    let node: NodePath | undefined
    const { signal } = options
    const abort = (): void => {
      stream.finish(new ZooKeeperError('Aborted', { op: 'addWatch', path, cause: signal?.reason }))
      void stop()
    }
    const stop = async (): Promise<void> => {
      if (node !== undefined) await this.#unwatch(node, kind, listener)
    }
    const stream = new WatchStream(path, stop, () => {
      signal?.removeEventListener('abort', abort)
      this.#streams.delete(stream)
      this.#caller.shared.followers.delete(stream)
    })
    const listener: ChangeListener = (change) => stream.push(change)
    this.#watchersByListener.set(listener, {
      view: this,
      listener,
      isFollower: true,
      isOwned: true,
    })
    this.#streams.add(stream)
    this.#caller.shared.followers.add(stream)
    const start = async (isLate = false): Promise<void> => {
      try {
        await this.#caller.callWithoutDefaultDeadline({}, () => {
          node = this.#caller.chroot.resolve(path)
          return asOwn(this.#addWatch(node, kind, this.#watcherOf(listener)))
        })
        if (isLate) stream.pushGap()
        // The stream ended before the server replied, so its watch can be removed only now.
        if (!this.#streams.has(stream) && node !== undefined)
          await this.#unwatch(node, kind, listener)
      } catch (error) {
        if (!this.#streams.has(stream)) return
        const { code } = error as ZooKeeperError
        if (code === 'SessionExpired' && this.#caller.shared.isRenewed) return start()
        // Retry if the request was in flight on several lost connections, a renewed session did not connect in time, or the server was
        // busy. Changes since the first attempt went unreported, so the stream then reports a gap.
        const isPassing = code === 'ConnectionLoss' || code === 'ThrottledOp'
        if (isPassing && this.#caller.shared.hasSession) return start(true)
        stream.finish(error as ZooKeeperError)
      }
    }
    void start()
    if (signal?.aborted) abort()
    else signal?.addEventListener('abort', abort)
    return stream
  }

  /** Runs a read that sets a one-shot watch. @param read receives the listener for the watch */
  async once<T extends object>(
    path: string,
    kind: OneShotKind,
    read: (watch: ChangeListener) => Promise<T>,
  ): Promise<T & Watched> {
    const { followers } = this.#caller.shared
    const forget = (): void => {
      this.#oneShots.delete(end)
      followers.delete(watch)
    }
    const watch = new OneShotWatch(forget)
    this.#watchersByListener.set(watch.listener, {
      view: this,
      listener: watch.listener,
      isOwned: true,
    })
    const end = async (): Promise<void> => {
      if (!this.#oneShots.has(end)) return
      watch.finish()
      const node = this.#caller.chroot.resolve(path)
      await this.#stop(node, registries[kind], watch.listener)
    }
    this.#oneShots.add(end)
    followers.add(watch)
    try {
      const result = await read(watch.listener)
      return { ...result, changed: watch.changed, [Symbol.asyncDispose]: end }
    } catch (error) {
      // Remove the watch, which is set even if the value cannot be decoded. Ignore failures: `end` rejects if the path was invalid.
      end().catch(() => {})
      throw error
    }
  }

  /** Ends the streams of this view, and removes all its watches. */
  async close(): Promise<void> {
    this.#isClosed = true
    const streams = [...this.#streams].map((stream) => stream.return())
    await Promise.all([...streams, ...[...this.#oneShots].map((end) => end())])
    const { watches } = this.#caller.shared
    const unheard = [...watches.removeListeners(({ view }) => view === this)]
    // If a removal fails, the server drops the watch with the connection. Until then its events are ignored.
    await Promise.allSettled(
      unheard.map(([kind, path]) =>
        this.#removeUnwanted({ server: path, client: path }, registries[kind]),
      ),
    )
  }

  #addWatch(node: NodePath, kind: PersistentKind, watcher: Watcher): Operation<void> {
    const hooks = this.#hooksOf(kind, node, (err) => {
      if (err === 0) this.#add(kind, node, watcher)
    })
    return operations.addWatch(node, kind === 'persistentRecursive', hooks)
  }

  /** Marks the watch as wanted until the reply arrives, so that other listeners do not remove it meanwhile. */
  #hooksOf(
    kind: WatchKind,
    node: NodePath,
    answered: (err: number) => void,
  ): operations.WatchHooks {
    const { type } = registries[kind]
    const ended = this.#caller.shared.watches.expect(type, node.server)
    return { answered, ended, watch: { action: 'set', type, path: node.server } }
  }

  #add(kind: WatchKind, node: NodePath, watcher: Watcher): void {
    if (this.#isClosed) {
      // The view is closed, but the server has set the watch. Remove it once this reply has been handled.
      defer(() => void this.#removeUnwanted(node, registries[kind]))
      return
    }
    this.#caller.shared.watches.add(kind, node.server, watcher)
  }

  /** Maps each listener to one watcher, so that a function that is passed to two calls is notified once. */
  #watcherOf(listener: ChangeListener): Watcher {
    let watcher = this.#watchersByListener.get(listener)
    if (watcher === undefined) {
      watcher = { view: this, listener, isOwned: !this.#caller.isApplications }
      this.#watchersByListener.set(listener, watcher)
    }
    return watcher
  }

  /** Like `#watcherOf`, but the listener runs in the asynchronous context of the current call. */
  #boundWatcherOf(listener: ChangeListener): Watcher {
    const unbound = this.#watcherOf(listener)
    const { bindContext } = this.#caller.shared.world
    if (listener === onlyEmitted || bindContext === undefined) return unbound
    return { ...unbound, listener: bindContext(listener), unbound }
  }

  #unwatch(node: NodePath, kind: PersistentKind, listener: ChangeListener): Promise<void> {
    return this.#stop(node, registries[kind], listener)
  }

  /** Removes one listener, and the server's watch if it was the last. An unreachable server drops the watch with the connection. */
  async #stop(node: NodePath, registry: ServerWatches, listener: ChangeListener): Promise<void> {
    const { watches } = this.#caller.shared
    const watcher = this.#watcherOf(listener)
    const wasLast = registry.kinds.map((kind) => watches.removeListener(kind, node.server, watcher))
    if (wasLast.includes(true)) await this.#removeUnwanted(node, registry)
  }

  async #removeUnwanted(node: NodePath, { type }: ServerWatches): Promise<void> {
    const { shared } = this.#caller
    const { watches, session } = shared
    if (watches.isWanted(type, node.server)) return
    if (!shared.canRemoveWatches || session.state !== 'connected') return
    const watch = { action: 'remove', type, path: node.server } as const
    try {
      const removal = asOwn(operations.removeWatches(node, type, { watch }))
      const removed = session.submit({ ...removal, endsWithConnection: true })
      await shared.openCalls.whileAnswered(removed, shared.world.clock)
    } catch (error) {
      if (error instanceof ZooKeeperError && error.code === 'Unimplemented')
        shared.canRemoveWatches = false
    }
  }
}

type OneShotKind = 'data' | 'child'

/** A watch type on the server, and the registry tables that it serves. */
interface ServerWatches {
  readonly type: WatcherType
  readonly kinds: readonly WatchKind[]
}

const dataWatches: ServerWatches = { type: WatcherType.data, kinds: ['data', 'exist'] }

const registries: Readonly<Record<WatchKind, ServerWatches>> = {
  data: dataWatches,
  exist: dataWatches,
  child: { type: WatcherType.children, kinds: ['child'] },
  persistent: { type: WatcherType.persistent, kinds: ['persistent'] },
  persistentRecursive: { type: WatcherType.persistentRecursive, kinds: ['persistentRecursive'] },
}

export function isWatched(options: WatchOptions): boolean {
  return listenerOf(options) !== undefined
}

function watchKind({ recursive = false }: { readonly recursive?: boolean }): PersistentKind {
  return recursive ? 'persistentRecursive' : 'persistent'
}

/** @throws ZooKeeperError BadArguments */
function listenerOf({ watch = false }: WatchOptions): ChangeListener | undefined {
  if (watch === false) return undefined
  return watch === true ? onlyEmitted : asListener(watch)
}

/** Validates the listener up front. It is first called after the reply, when no caller could receive the error. */
function asListener(listener: ChangeListener): ChangeListener {
  if (typeof listener === 'function') return listener
  throw new ZooKeeperError('BadArguments', {
    message: `The watch listener must be a function, but is ${kindOf(listener)}.`,
  })
}
