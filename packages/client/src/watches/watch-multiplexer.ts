/**
 * Lets several kinds of watch share a path on one connection to an Apache ZooKeeper server.
 *
 * ZooKeeper 3.6 to 3.8 stores one watch mode per connection and path (ZOOKEEPER-4466, ZOOKEEPER-4471). A later registration replaces the
 * mode, so a one-shot read turns a persistent watch into a one-shot watch, and removing a watch of one kind removes the other kinds too.
 * Registering the lost watch again would miss the changes in between, so the client never sends such a request. The handshake does not
 * reveal the server's version, so these rules apply to every server that does not identify itself as Quorate:
 *
 * 1. A persistent watch covers the one-shot watches on its path, and a recursive watch covers the persistent watch as well. A request for
 *    a covered watch registers nothing on the server. The registry routes the events of the covering watch to all listeners.
 * 2. A covering watch stays on the server until no watch of any kind is wanted on its path. A recursive watch that is no longer wanted
 *    becomes a persistent watch in the meantime.
 * 3. A recursive watch reports no `nodeChildrenChanged`. That event is derived from the creation or deletion of a child.
 * 4. If a covering watch fails after a later request has relied on it, the connection is dropped. The next one restores all watches.
 *
 * Requests are rewritten as they are sent, so the state here follows the order in which the server executes them.
 */
import {
  pathWatchRequest,
  type SetWatches2Request,
  type WatcherEvent,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { asOwn, Call, type Operation } from '../calls/call.ts'
import * as operations from '../calls/operations.ts'
import { errorCodeOf, type ZooKeeperErrorCode } from '../zookeeper-error.ts'
import type { WantedWatches, WatchIntent } from './watch-intent.ts'

/** How one request is sent and how its reply is handled. */
export interface WatchExchange {
  /** The request to send in place of the caller's. */
  readonly substitute?: Pick<Operation<unknown>, 'type' | 'write'>
  /** Maps the error code of the reply to the one that the caller gets. */
  outcome?(err: number): number
  /** Runs after the caller's operation has handled the reply. */
  completed?(err: number): void
}

export interface MultiplexerPort {
  send(call: Call): void
  /** Drops the connection, because the watches on the server are not what later requests assumed. */
  broke(cause: Error): void
}

/** The persistent or recursive watch that the server has on a path. */
interface Cover {
  readonly isRecursive: boolean
  /** Whether a later request assumed that this watch exists. */
  isReliedOn: boolean
}

export class WatchMultiplexer {
  readonly #wanted: WantedWatches
  readonly #port: MultiplexerPort
  readonly #coversByPath = new Map<string, Cover>()
  /** Whether the server supports several watch modes on one path, as ZooKeeper 3.9 and later do. Undefined until a reply shows it. */
  #keepsModesApart: boolean | undefined
  /** The path of the `nodeChildrenChanged` that the client has just synthesized. A duplicate from the server would be the next event. */
  #derivedPath: string | undefined

  constructor(wanted: WantedWatches, port: MultiplexerPort) {
    this.#wanted = wanted
    this.#port = port
  }

  /** Records the watches restored on a new connection. The server registers the recursive ones last, so they prevail. */
  restored(request: SetWatches2Request): void {
    for (const path of request.persistentWatches)
      this.#coversByPath.set(path, { isRecursive: false, isReliedOn: true })
    for (const path of request.persistentRecursiveWatches)
      this.#coversByPath.set(path, { isRecursive: true, isReliedOn: true })
  }

  /** Decides how to send a request that sets or removes a watch. */
  plan(opCode: number, intent: WatchIntent): WatchExchange {
    const cover = this.#coversByPath.get(intent.path)
    if (cover !== undefined) cover.isReliedOn = true
    const exchange = this.#exchange(opCode, intent, cover)
    return {
      ...exchange,
      completed: (err) => {
        this.#derivedPath = undefined
        exchange.completed?.(err)
        this.#release(intent.path)
      },
    }
  }

  /** Delivers an event from the server, followed by the event derived from it, if any. */
  notified(event: WatcherEvent, deliver: (event: WatcherEvent) => void): void {
    const { type, path } = event
    const isDuplicate = type === EventType.nodeChildrenChanged && path === this.#derivedPath
    this.#derivedPath = undefined
    if (isDuplicate) return
    deliver(event)
    if (this.#coversByPath.size === 0) return
    this.#release(path)
    if (type !== EventType.nodeCreated && type !== EventType.nodeDeleted) return
    const parent = path.slice(0, Math.max(1, path.lastIndexOf('/')))
    if (parent === path || !this.#coversByPath.has(parent)) return
    this.#derivedPath = parent
    deliver({ ...event, type: EventType.nodeChildrenChanged, path: parent })
    this.#release(parent)
  }

  #exchange(opCode: number, intent: WatchIntent, cover: Cover | undefined): WatchExchange {
    const { action, type, path } = intent
    if (action === 'remove') return this.#remove(type, path, cover)
    if (isPersistent(type)) return this.#addPersistent(type, path, cover)
    // A child watch is sent unchanged even if the path has a recursive watch, because the server keeps it in a separate table.
    if (cover === undefined || (cover.isRecursive && type === WatcherType.children)) return {}
    return { substitute: unwatchedRead(opCode, path) }
  }

  #addPersistent(type: WatcherType, path: string, previous: Cover | undefined): WatchExchange {
    const isRecursive = type === WatcherType.persistentRecursive
    if (previous?.isRecursive && !isRecursive) {
      if (this.#keepsModesApart) return {}
      return { ...noOperation(path, () => 0), completed: () => this.#addBesideRecursive(path) }
    }
    if (previous?.isRecursive === isRecursive) return {}
    const cover = { isRecursive, isReliedOn: false }
    this.#coversByPath.set(path, cover)
    return {
      completed: (err) => {
        if (err === 0) return
        if (cover.isReliedOn) this.#refused(path, errorCodeOf(err))
        else if (previous === undefined) this.#coversByPath.delete(path)
        else this.#coversByPath.set(path, previous)
      },
    }
  }

  #remove(type: WatcherType, path: string, cover: Cover | undefined): WatchExchange {
    const localOutcome = (): number =>
      this.#wanted.isRegistered(type, path) ? 0 : ErrorCode.NoWatcher
    if (cover === undefined) return isPersistent(type) ? noOperation(path, localOutcome) : {}
    if (type !== WatcherType.any && this.#wanted.isWanted(WatcherType.any, path))
      return noOperation(path, localOutcome)
    this.#coversByPath.delete(path)
    return {
      substitute: operations.removeWatches(nodeAt(path), WatcherType.any, {}),
      completed: (err) => {
        if (err !== 0 && err !== ErrorCode.NoWatcher) this.#refused(path, errorCodeOf(err))
      },
    }
  }

  /** Reduces the watch on the server to what is still wanted on the path. */
  #release(path: string): void {
    const cover = this.#coversByPath.get(path)
    if (cover === undefined) return
    const node = nodeAt(path)
    if (!this.#wanted.isWanted(WatcherType.any, path)) {
      this.#coversByPath.delete(path)
      this.#send(operations.removeWatches(node, WatcherType.any, {}))
    } else if (cover.isRecursive && !this.#wanted.isWanted(WatcherType.persistentRecursive, path)) {
      this.#coversByPath.set(path, { isRecursive: false, isReliedOn: true })
      this.#sendPersistent(path)
      if (this.#keepsModesApart !== false)
        this.#sendProbe(operations.removeWatches(node, WatcherType.persistentRecursive, {}))
    }
  }

  /**
   * Registers a persistent watch beside the recursive watch on its path, if the server supports both. Otherwise `nodeChildrenChanged` is
   * synthesized from the child's own event, which the server withholds if the client may not read that child.
   */
  #addBesideRecursive(path: string): void {
    if (this.#keepsModesApart === false) return
    this.#sendProbe(operations.checkWatches(nodeAt(path), WatcherType.persistentRecursive), () => {
      if (this.#keepsModesApart && this.#coversByPath.has(path)) this.#sendPersistent(path)
    })
  }

  #sendPersistent(path: string): void {
    this.#send(operations.addWatch(nodeAt(path), false, {}), (err) => {
      if (err !== 0) this.#refused(path, errorCodeOf(err))
    })
  }

  /** Sends a request with a watcher type that was added in 3.9, and learns the server's behaviour from the reply. */
  #sendProbe(operation: Operation<void>, answered?: () => void): void {
    this.#send(operation, (err) => {
      if (err === 0 || err === ErrorCode.NoWatcher) this.#keepsModesApart = true
      else if (err === ErrorCode.MarshallingError) this.#keepsModesApart = false
      answered?.()
    })
  }

  #send(operation: Operation<void>, completed?: (err: number) => void): void {
    const answered = (err: number): void => {
      // The next event comes from a later change, so it cannot duplicate the `nodeChildrenChanged` that the client synthesized.
      this.#derivedPath = undefined
      completed?.(err)
    }
    const own = { ...asOwn(operation), endsWithConnection: true, answered }
    this.#port.send(new Call(own, ignore, ignore))
  }

  #refused(path: string, code: ZooKeeperErrorCode): void {
    this.#port.broke(new Error(`the server refused to change the watch on ${path} (${code})`))
  }
}

function ignore(): void {}

function isPersistent(type: WatcherType): boolean {
  return type === WatcherType.persistent || type === WatcherType.persistentRecursive
}

function nodeAt(path: string): operations.NodePath {
  return { server: path, client: path }
}

/** `exists`, `getData` and both forms of `getChildren` have the same request record. */
function unwatchedRead(type: number, path: string): Pick<Operation<unknown>, 'type' | 'write'> {
  return {
    type,
    write: (writer: JuteWriter) => pathWatchRequest.encode(writer, { path, watch: false }),
  }
}

/** Sends a request without effect, so that a call that only changes the registry still completes in order with the other calls. */
function noOperation(path: string, outcome: () => number): WatchExchange {
  return {
    substitute: unwatchedRead(OpCode.exists, path),
    outcome: (err) =>
      err === 0 || err === ErrorCode.NoNode || err === ErrorCode.NoAuth ? outcome() : err,
  }
}
