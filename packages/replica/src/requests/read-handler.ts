/**
 * Answers the requests that need no transaction from the local tree: reads, watches, whoAmI and ping. Each reply is written in the same
 * call. The order of the checks is observable and follows FinalRequestProcessor.
 */
import { aclList, Perms } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { getNodeTypeResponse } from '@quorate/protocol/client/node-type'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { statLength } from '@quorate/protocol/client/stat'
import { AddWatchMode, WatcherType } from '@quorate/protocol/client/watch-event'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { isAllowed, maskDigests } from '@quorate/tree/acl/acl-check'
import { hasVerifiedLogin, isAgent, shownIdentities } from '@quorate/tree/acl/identity'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { nodeTypeOf } from '@quorate/tree/node-type'
import { isBelowSystemRoot } from '@quorate/tree/store/node-digest'
import type { Logins } from '../access/logins.ts'
import { isAccessNode, isAccessPath } from '../access/stored-access.ts'
import {
  isPrivateNode,
  lacksLoginFor,
  listedNames,
  mayHaveUnlisted,
  writeNames,
} from '../access/unlisted-nodes.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { FrontEnd } from '../front/front-end.ts'
import { isAnnounced, operationOf } from '../front/operations.ts'
import type { SharedBody } from '../front/shared-replies.ts'
import { KeeperApi, type KeeperApiParts } from '../keeper/keeper-api.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { PastRules } from '../watches/past-rules.ts'
import { catchUpWatches } from '../watches/watch-catch-up.ts'
import { WatchBudget, type WatchBudgetHost } from '../watches/watch-budget.ts'
import { writeChildrenPage } from './children-page-reply.ts'
import { PlannedReads } from './planned-reads.ts'
import { ReadEstimates } from './read-estimates.ts'
import { requiredPath } from './read-request.ts'
import { SubtreeSteps } from './subtree-steps.ts'

export class ReadHandler {
  /** Plans recursive deletes, which read the tree with the client's permissions. */
  readonly subtrees: SubtreeSteps
  readonly keeper: KeeperApi
  readonly estimates: ReadEstimates
  /** A view of the last output buffer. The pool mostly returns the same one. */
  #viewed: Uint8Array | undefined
  #view!: DataView
  readonly #stat = new Uint8Array(statLength)
  readonly #tree: Tree
  readonly #options: ReplicaOptions
  readonly #logins: Logins
  readonly #budget: WatchBudget
  readonly #pastRules: PastRules
  readonly #front: FrontEnd<ClientConnection>

  constructor(
    tree: Tree,
    options: ReplicaOptions,
    host: WatchBudgetHost &
      KeeperApiParts['host'] &
      Readonly<{ logins: Logins; pastRules: PastRules }>,
    front: FrontEnd<ClientConnection>,
  ) {
    const budget = new WatchBudget(tree.watches, options, host)
    this.keeper = new KeeperApi({ options, tree, budget, host })
    this.#front = front
    this.#logins = host.logins
    this.#pastRules = host.pastRules
    this.estimates = new ReadEstimates(tree)
    this.#budget = budget
    this.#tree = tree
    this.#options = options
    this.subtrees = new SubtreeSteps(tree, options, (...access) => this.#isAllowed(...access))
  }

  /**
   * @param reader positioned after the header
   * @returns false, without doing anything, if this handler does not answer requests of this type
   */
  answer(connection: ClientConnection, xid: number, type: number, reader: JuteReader): boolean {
    if (!operationOf(type).isRead || !isAnnounced(connection, type)) return false
    const refusal = connection.lane?.admitRead(type, reader) ?? ErrorCode.Ok
    if (refusal !== ErrorCode.Ok) {
      connection.reply(xid, this.#tree.lastZxid, refusal)
      return true
    }
    if (type === OpCode.setWatches || type === OpCode.setWatches2) {
      // The missed events are sent before the reply.
      const err = this.#setWatches(connection, type, reader)
      connection.reply(xid, connection.emptyReplyZxid(this.#tree.lastZxid), err)
      return true
    }
    this.#reply(connection, type === OpCode.ping ? Xid.ping : xid, type, reader)
    return true
  }

  #reply(connection: ClientConnection, xid: number, type: number, reader: JuteReader): void {
    const { lastZxid } = this.#tree
    const zxid = type === OpCode.ping ? connection.emptyReplyZxid(lastZxid) : lastZxid
    const out = connection.beginReply(xid, zxid, ErrorCode.Ok)
    const err = this.#body(connection, type, reader, out)
    const { bodyBytes } = connection
    if (err !== ErrorCode.Ok) connection.failReply(err)
    else if (bodyBytes > this.#options.queuedReplyBytesMax) connection.flow.addLargeReply(bodyBytes)
    connection.endReply()
  }

  /** Answers and records one of the commonest reads, as it arrives. @param reader positioned after the header */
  answerPlain(connection: ClientConnection, reader: JuteReader): void {
    const { bytes, position, end } = reader
    const xid = readInt32(bytes, position - 8)
    const type = readInt32(bytes, position - 4)
    if (connection.lane === undefined) this.#reply(connection, xid, type, reader)
    else this.answer(connection, xid, type, reader)
    this.#front.readAnswered(connection, this.#tree.lastZxid, bytes, position - 8, end)
  }

  /** Writes the body of a reply and returns its error code, which is MarshallingError if the request cannot be decoded. */
  #body(connection: ClientConnection, type: number, reader: JuteReader, out: JuteWriter): number {
    try {
      return this.#read(connection, type, reader, out)
    } catch (error) {
      if (error instanceof JuteError) return ErrorCode.MarshallingError
      // The store has failed. The unfinished reply must not be flushed when the connection closes.
      connection.takeReply()
      throw error
    }
  }

  #read(connection: ClientConnection, type: number, reader: JuteReader, out: JuteWriter): number {
    if (this.keeper.answers(type, reader))
      return this.#planned(connection).writeSingle(type, reader, out)
    switch (type) {
      case OpCode.getData:
        return this.#getData(connection, reader, out)
      case OpCode.exists:
        return this.#exists(connection, reader, out)
      case OpCode.getChildren:
        return this.#getChildren(connection, reader, out, false)
      case OpCode.getChildren2:
        return this.#getChildren(connection, reader, out, true)
      case OpCode.getChildrenPage:
        return this.#getChildrenPage(connection, reader, out)
      case OpCode.getACL:
        return this.#getAcl(connection, reader, out)
      case OpCode.multiRead:
        return this.#planned(connection).writeMulti(reader, out)
      case OpCode.getNode:
        return this.#planned(connection).writeSingle(type, reader, out)
      case OpCode.getAllChildrenNumber:
        return this.#getAllChildrenNumber(connection, reader, out)
      case OpCode.getNodeType:
        return this.#getNodeType(connection, reader, out)
      case OpCode.getEphemerals:
        return this.#getEphemerals(connection, reader, out)
      case OpCode.addWatch:
        return this.#addWatch(connection, reader, out)
      case OpCode.checkWatches:
        return this.#watches(connection, reader, false)
      case OpCode.removeWatches:
        return this.#watches(connection, reader, true)
      case OpCode.whoAmI:
        return this.#whoAmI(connection, out)
      default:
        return ErrorCode.Ok
    }
  }

  #setWatches(connection: ClientConnection, type: number, reader: JuteReader): number {
    try {
      const parts = { tree: this.#tree, budget: this.#budget, pastRules: this.#pastRules }
      catchUpWatches(parts, connection, reader, type === OpCode.setWatches2)
      return ErrorCode.Ok
    } catch (error) {
      if (error instanceof JuteError) return ErrorCode.MarshallingError
      throw error
    }
  }

  #getData(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    const start = requiredPath(reader)
    const end = reader.position
    const isWatched = reader.readBoolean()
    const node = this.#tree.znodes.find(reader.bytes, start, end)
    const err = this.#readError(connection, node, Perms.read)
    if (err !== ErrorCode.Ok) return err
    if (isAccessPath(reader.bytes, start, end) && !isAgent(connection.identities))
      return ErrorCode.NoAuth
    if (lacksLoginFor(connection.identities, reader.bytes, start, end)) return ErrorCode.NoAuth
    if (isWatched && !this.#budget.add('data', reader.bytes, start, end, connection))
      return ErrorCode.SystemError
    const isLong = this.#tree.znodes.dataLength(node) >= this.#front.thresholds.sharedBytesMin
    // The value of a system node, such as the usage of a quota, can change while its Stat stays the same.
    if (isLong && !isBelowSystemRoot(reader.bytes, start, end))
      connection.endWith(this.#sharedBody(connection, node, 'data'))
    else {
      this.#tree.znodes.writeData(node, out)
      this.#writeStat(node, out)
    }
    return ErrorCode.Ok
  }

  #exists(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    const start = requiredPath(reader)
    const end = reader.position
    const isWatched = reader.readBoolean()
    const { bytes } = reader
    for (let at = start; at < end; at++) if (bytes[at] === 0) return ErrorCode.BadArguments
    const node = this.#tree.znodes.find(bytes, start, end)
    if (node !== absent && !this.#isAllowed(connection, node, Perms.read)) return ErrorCode.NoAuth
    // The watch is set even if the node does not exist.
    if (isWatched && !this.#budget.add('data', bytes, start, end, connection))
      return ErrorCode.SystemError
    if (node === absent) return ErrorCode.NoNode
    this.#writeStat(node, out)
    return ErrorCode.Ok
  }

  #getChildren(
    connection: ClientConnection,
    reader: JuteReader,
    out: JuteWriter,
    hasStat: boolean,
  ): number {
    const start = requiredPath(reader)
    const end = reader.position
    const isWatched = reader.readBoolean()
    const node = this.#tree.znodes.find(reader.bytes, start, end)
    const err = this.#readError(connection, node, Perms.read)
    if (err !== ErrorCode.Ok) return err
    if (isWatched && !this.#budget.add('child', reader.bytes, start, end, connection))
      return ErrorCode.SystemError
    const { znodes } = this.#tree
    const count = znodes.childCount(node)
    const { sharedChildCountMin, sharedBytesMin } = this.#front.thresholds
    const names = mayHaveUnlisted(reader.bytes, start, end)
      ? this.#listedNames(connection, node)
      : undefined
    if (names !== undefined) {
      writeNames(names, out)
      if (hasStat) this.#writeStat(node, out)
    } else if (count >= sharedChildCountMin || znodes.childListBytes(node) >= sharedBytesMin)
      connection.endWith(this.#sharedBody(connection, node, 'list'), hasStat ? 0 : statLength)
    else {
      connection.admitted.visitCount += count
      znodes.writeChildren(node, out)
      if (hasStat) this.#writeStat(node, out)
    }
    return ErrorCode.Ok
  }

  /** The node's value or list of children, and then its Stat, which changes with either. */
  #sharedBody(connection: ClientConnection, node: number, kind: 'data' | 'list'): SharedBody {
    const { znodes } = this.#tree
    const key = `${kind} ${node} ${znodes.pathText(node)}`
    this.#tree.writeStat(node, this.#stat, 0)
    const known = this.#front.replies.find(key, this.#stat)
    if (known !== undefined) return known
    const length = kind === 'data' ? 4 + znodes.dataLength(node) : znodes.childListBytesMin(node)
    const out = new JuteWriter(length + statLength)
    if (kind === 'data') znodes.writeData(node, out)
    else {
      connection.admitted.visitCount += znodes.childCount(node)
      znodes.writeChildren(node, out)
    }
    out.writeBytes(this.#stat)
    return this.#front.replies.add(key, out.position < out.bytes.length ? out.copy() : out.bytes)
  }

  #getChildrenPage(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    const start = requiredPath(reader)
    const node = this.#tree.znodes.find(reader.bytes, start, reader.position)
    const err = this.#readError(connection, node, Perms.read)
    if (err !== ErrorCode.Ok) return err
    const shownNames = mayHaveUnlisted(reader.bytes, start, reader.position)
      ? this.#listedNames(connection, node)
      : undefined
    return writeChildrenPage(this.#tree, node, reader, out, connection.admitted, shownNames)
  }

  #listedNames(connection: ClientConnection, node: number): readonly string[] | undefined {
    const mayRead = (child: number): boolean => this.#valueError(connection, child) === ErrorCode.Ok
    return listedNames(this.#tree, node, mayRead)
  }

  #getAcl(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    const start = requiredPath(reader)
    const node = this.#tree.znodes.find(reader.bytes, start, reader.position)
    const err = this.#readError(connection, node, Perms.read | Perms.admin)
    if (err !== ErrorCode.Ok) return err
    this.#writeAcl(connection, node, out)
    this.#writeStat(node, out)
    return ErrorCode.Ok
  }

  #writeAcl(connection: ClientConnection, node: number, out: JuteWriter): void {
    const acl = this.#tree.acl(node)
    const shown = this.#isAllowed(connection, node, Perms.admin)
      ? this.#logins.policy.shownAcl(acl, connection.identities)
      : maskDigests(acl)
    if (shown === acl) this.#tree.writeAcl(node, out)
    else aclList.encode(out, shown)
  }

  #getAllChildrenNumber(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    const start = requiredPath(reader)
    const node = this.#tree.znodes.find(reader.bytes, start, reader.position)
    const err = this.#readError(connection, node, Perms.read)
    if (err !== ErrorCode.Ok) return err
    // Apache ZooKeeper stores the root twice, as "" and as "/", so its count for the empty path is one higher.
    const alias = reader.position === start ? 1 : 0
    const { znodes } = this.#tree
    const count = znodes.descendantCount(node)
    out.writeInt(count + alias - (connection.lane?.hiddenBelow(znodes.pathText(node)) ?? 0))
    return ErrorCode.Ok
  }

  #getNodeType(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    const start = requiredPath(reader)
    const node = this.#tree.znodes.find(reader.bytes, start, reader.position)
    const err = this.#readError(connection, node, Perms.read)
    if (err === ErrorCode.Ok) getNodeTypeResponse.encode(out, nodeTypeOf(this.#tree, node))
    return err
  }

  #getEphemerals(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    const prefix = reader.readString() ?? ''
    const isEverything = prefix.trim() === '' || prefix === '/'
    const paths: string[] = []
    for (const bytes of this.#tree.znodes.ephemeralPaths(connection.sessionId)) {
      connection.admitted.visitCount++
      if (connection.lane?.isVisible(bytes, 0, bytes.length) === false) continue
      if (!connection.isGranted(bytes)) continue
      const path = utf8Decode(bytes, 0, bytes.length)
      if (isEverything || path.startsWith(prefix)) paths.push(path)
    }
    // The order is unspecified, but scripts written against Apache ZooKeeper usually see the newest first.
    out.writeInt(paths.length)
    for (const path of paths.toReversed()) out.writeString(path)
    return ErrorCode.Ok
  }

  #planned(connection: ClientConnection): PlannedReads {
    return new PlannedReads({
      tree: this.#tree,
      options: this.#options,
      isCongested: this.#front.isCongested,
      visited: (count) => (connection.admitted.visitCount += count),
      errorOf: (node) => this.#valueError(connection, node),
      writeAcl: isAnnounced(connection, OpCode.getNode)
        ? (node, out) => this.#writeAcl(connection, node, out)
        : undefined,
      keeper: this.keeper.accessOf(connection),
    })
  }

  #addWatch(connection: ClientConnection, reader: JuteReader, out: JuteWriter): number {
    // Compatibility: Apache ZooKeeper accepts a null path, and leaks the socket when that connection ends. Quorate refuses it.
    const start = requiredPath(reader)
    const end = reader.position
    const mode = reader.readInt()
    if (mode !== AddWatchMode.persistent && mode !== AddWatchMode.persistentRecursive)
      return ErrorCode.MarshallingError
    const kind = mode === AddWatchMode.persistent ? 'persistent' : 'recursive'
    if (!this.#budget.add(kind, reader.bytes, start, end, connection)) return ErrorCode.SystemError
    out.writeInt(ErrorCode.Ok)
    return ErrorCode.Ok
  }

  /**
   * Compatibility: in Apache ZooKeeper 3.8, checkWatches also finds the watches of other connections. In Quorate it finds only the
   * connection's own.
   */
  #watches(connection: ClientConnection, reader: JuteReader, isRemoval: boolean): number {
    const start = requiredPath(reader)
    const end = reader.position
    const type = reader.readInt()
    if (!isWatcherType(type)) return ErrorCode.MarshallingError
    const { watches } = this.#tree
    const isFound = isRemoval
      ? watches.remove(reader.bytes, start, end, connection, type)
      : watches.has(reader.bytes, start, end, connection, type)
    return isFound ? ErrorCode.Ok : ErrorCode.NoWatcher
  }

  #whoAmI(connection: ClientConnection, out: JuteWriter): number {
    const identities = shownIdentities(connection.identities)
    out.writeInt(identities.length)
    for (const { scheme, id } of identities) {
      out.writeString(scheme)
      out.writeString(id)
    }
    return ErrorCode.Ok
  }

  #valueError(connection: ClientConnection, node: number): number {
    if (node !== absent && isPrivateNode(this.#tree, node)) {
      const isClosed = isAccessNode(this.#tree, node) || !hasVerifiedLogin(connection.identities)
      if (isClosed) return ErrorCode.NoAuth
    }
    return this.#readError(connection, node, Perms.read)
  }

  #readError(connection: ClientConnection, node: number, perms: number): number {
    if (node === absent) return ErrorCode.NoNode
    return this.#isAllowed(connection, node, perms) ? ErrorCode.Ok : ErrorCode.NoAuth
  }

  #isAllowed(connection: ClientConnection, node: number, perms: number): boolean {
    const aclId = this.#tree.znodes.aclId(node)
    if ((this.#tree.openPerms(aclId) & perms) !== 0 || this.#options.skipAcl) return true
    return isAllowed(
      this.#tree.aclById(aclId),
      perms,
      connection.identities,
      this.#options.anySaslUserId,
    )
  }

  #writeStat(node: number, out: JuteWriter): void {
    const at = out.reserve(statLength)
    const { bytes } = out
    if (bytes !== this.#viewed) this.#view = new DataView(bytes.buffer, bytes.byteOffset)
    this.#viewed = bytes
    this.#tree.setStat(node, this.#view, at)
  }
}

function isWatcherType(type: number): type is WatcherType {
  return type >= WatcherType.children && type <= WatcherType.persistentRecursive
}
