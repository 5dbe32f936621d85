/**
 * Checks one write against the tree plus the proposals in flight, and writes its transaction record. The order of the checks is observable
 * and follows PrepRequestProcessor.
 */
import { Perms } from '@quorate/protocol/client/acl'
import { hasTtl, isCreateMode, ttlMax } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { isValidPath, lastSlash } from '@quorate/protocol/client/path'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { sessionIdOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { nullEntryError } from '../acl/null-entries.ts'
import { ancestorRequestOf, copyAcl } from '../acl/ancestor-acl.ts'
import { encodedBytes, expandedBytes, fixAcl, isAllowed } from '../acl/acl-check.ts'
import { type Identity, isSuper } from '../acl/identity.ts'
import {
  containerOwnerHigh,
  type OwnerKind,
  ownerKind,
  ttlOwnerHigh,
  ttlOwnerLow,
} from '../store/node-owner.ts'
import type { PendingChanges } from './pending-changes.ts'
import type { PendingNode } from './pending-node.ts'
import { isWithin } from '../partition/subtree-order.ts'
import {
  configPath,
  controlPath,
  isInRegistry,
  isUndeletable,
  keeperPath,
} from './reserved-paths.ts'
import { markedSequence, type PathSpan, SequentialPath } from './sequential-path.ts'
import { absent, IntField, LongField } from '../store/node-store.ts'
import { type Quota, type QuotaUse, wouldExceed } from '../quota/quota.ts'
import type { QuotaManager } from '../quota/quota-manager.ts'
import type { PreparerOptions, RequestContext } from './request-context.ts'
import type { TreeState } from '../store/tree-state.ts'
import { isCreate, type WriteRequest } from './write-request.ts'

export class OpPreparer {
  /** The CRC over path and data of the last create or setData that passed. */
  contentCrc = -1
  readonly #state: TreeState
  readonly #quotas: QuotaManager
  readonly #changes: PendingChanges
  readonly #options: PreparerOptions
  readonly #sequential = new SequentialPath()
  /** The quota usage that proposals in flight add. Computed on demand, and reset by {@link pendingChanged}. */
  #pendingUseByQuota: Map<Quota, QuotaUse> | undefined
  /** The bytes by which the transaction exceeds the request, from expanded ACLs and sequence suffixes. */
  #addedBytes = 0
  /** The same for the writes of ClickHouse Keeper: their result marks, and the deletes of recursive removes. */
  #keeperBytes = 0
  /** The bytes of paths, data and ACLs so far in the request's operations that have an ACL. */
  #requestedBytes = 0

  constructor(parts: {
    readonly state: TreeState
    readonly quotas: QuotaManager
    readonly changes: PendingChanges
    readonly options: PreparerOptions
  }) {
    this.#state = parts.state
    this.#quotas = parts.quotas
    this.#changes = parts.changes
    this.#options = parts.options
  }

  /** Whether a quota is enforced now, or may be once the proposals in flight are applied. */
  get enforcesQuotas(): boolean {
    if (!this.#options.enforceQuota) return false
    return (
      this.#quotas.count > 0 || this.#changes.find(quotaRoot, 0, quotaRoot.length)?.childCount !== 0
    )
  }

  /** Resets the per-request counters. */
  beginRequest(): void {
    this.#addedBytes = 0
    this.#keeperBytes = 0
    this.#requestedBytes = 0
  }

  /** Counts what a write of ClickHouse Keeper adds to the transaction. @returns false if a follower might then refuse it as too long */
  addKeeperBytes(count: number): boolean {
    this.#keeperBytes += count
    return this.#addedBytes + this.#keeperBytes <= this.#options.juteMaxBuffer / 2
  }

  /** Called when proposals were applied or rolled back, or changed nodes other than through {@link prepare} and {@link delete}. */
  pendingChanged(): void {
    this.#pendingUseByQuota = undefined
  }

  /** Writes the record that follows the type. If it returns an error, the caller must discard what was written. */
  prepare(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { type, bytes, pathStart, pathEnd } = request
    // Compatibility: only a superuser may write to Quorate's registry of members. Apache ZooKeeper lets any client create that path.
    const isReserved = type !== OpCode.check && isInRegistry(bytes, pathStart, pathEnd)
    if (isReserved && !isSuper(context.identities)) return ErrorCode.NoAuth
    if (isWithin(controlPath, bytes, pathStart, pathEnd)) {
      // Compatibility: the path is reserved even in an unpartitioned tree, because a client's node there would block partitioning.
      const isObstruction = isCreate(type) && !isSuper(context.identities)
      if (this.#changes.hasControlTable || isObstruction) return ErrorCode.NoAuth
    }
    // Compatibility: unlike Keeper, Quorate lets clients delete there, because an application may have used the path earlier.
    if (
      this.#options.keeperApi === true &&
      type !== OpCode.delete &&
      isWithin(keeperPath, bytes, pathStart, pathEnd)
    )
      return ErrorCode.BadArguments
    switch (type) {
      case OpCode.delete:
        return this.#prepareDelete(request, context, writer)
      case OpCode.setData:
        return this.#prepareSetData(request, context, writer)
      case OpCode.setACL:
        return this.#prepareSetAcl(request, context, writer)
      case OpCode.check:
        return this.#prepareCheck(request, context, writer)
      default:
        return this.#prepareCreate(request, context, writer)
    }
  }

  #prepareCreate(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { bytes, pathStart, pathEnd } = request
    const invalid = this.#createFlagsError(request)
    if (invalid !== ErrorCode.Ok) return invalid
    if (request.isPathNull) return ErrorCode.MarshallingError
    const cut = lastSlash(bytes, pathStart, pathEnd)
    if (cut === -1 || hasNul(bytes, pathStart, pathEnd)) return ErrorCode.BadArguments
    const aclError = nullAclError(request, context, this.#options)
    if (aclError !== ErrorCode.Ok) return aclError
    const aclId = this.#requestedAcl(request, context.identities)
    if (aclId === undefined) return ErrorCode.InvalidACL
    const parent = this.#changes.find(bytes, pathStart, cut)
    if (parent === undefined) return ErrorCode.NoNode
    if (!this.isAllowed(parent, Perms.create, context)) return ErrorCode.NoAuth
    const path = this.#sequential.of(request, parent.cversion)
    if (!isValidPath(path.bytes, path.start, path.end)) return ErrorCode.BadArguments
    if (this.#changes.find(path.bytes, path.start, path.end) !== undefined)
      return ErrorCode.NodeExists
    if (this.ownerKind(parent) === 'session') return ErrorCode.NoChildrenForEphemerals
    if (
      this.#options.enforceQuota &&
      this.#exceedsQuota(path, { count: 1, bytes: request.dataLength })
    )
      return ErrorCode.QuotaExceeded
    const cversion = this.#counterAfter(parent, markedSequence(bytes, cut + 1, pathEnd), context)
    this.#create({ request, parent, path, aclId, cversion }, context, writer)
    return ErrorCode.Ok
  }

  /** Compatibility: a client with ADMIN on the parent can raise its sequence counter in one create. Apache ZooKeeper always adds one. */
  #counterAfter(parent: PendingNode, marked: number, context: RequestContext): number {
    const { cversion } = parent
    const isRaised =
      marked > cversion && cversion >= 0 && this.isAllowed(parent, Perms.admin, context)
    return isRaised ? marked : (cversion + 1) | 0
  }

  #create(
    what: {
      readonly request: WriteRequest
      readonly parent: PendingNode
      readonly path: PathSpan
      readonly aclId: number
      /** The parent's counter after the create. */
      readonly cversion: number
    },
    context: RequestContext,
    writer: JuteWriter,
  ): void {
    const { request, parent, path, aclId, cversion } = what
    this.#changes.edit(parent, context.zxid)
    parent.childCount++
    parent.cversion = cversion
    parent.pzxid = context.zxid + this.#changes.zxidOffset
    this.#changes.commit(parent)
    const node = this.#changes.editNew(path.bytes, path.start, path.end, {
      zxid: context.zxid,
      aclId,
    })
    node.czxid = node.mzxid = node.pzxid = context.zxid + this.#changes.zxidOffset
    node.ctime = node.mtime = context.timeMs
    node.version = node.cversion = node.aversion = node.childCount = 0
    node.dataLength = request.dataLength
    setOwner(node, request, context)
    if (request.isEphemeral)
      this.#changes.ephemerals.add(
        sessionIdOf(context.sessionHigh, context.sessionLow),
        context.zxid,
      )
    node.contentCrc = this.#writeContent(path, request, writer)
    this.#changes.commit(node)
    this.#addPendingUse(path, { count: 1, bytes: node.dataLength })
    this.#state.acls.writeVector(writer, aclId)
    if (request.type === OpCode.create || request.type === OpCode.create2)
      writer.writeBoolean(request.isEphemeral)
    writer.writeInt(parent.cversion)
    if (request.type === OpCode.createTTL) writer.writeLong(request.ttl)
  }

  /** Writes the path and the data of a create or setData. @returns the CRC over both */
  #writeContent(
    { bytes, start, end }: PathSpan,
    request: WriteRequest,
    writer: JuteWriter,
  ): number {
    const { digester } = this.#state
    // One view serves both the copy and the checksum.
    const data = request.readData()
    writer.writeSpan(bytes, start, end)
    writer.writeBuffer(data)
    const pathCrc = digester.pathCrc(bytes, start, end)
    this.contentCrc = data === null ? pathCrc : digester.contentCrc(pathCrc, data, 0, data.length)
    return this.contentCrc
  }

  /** Checks the flags, then whether TTL nodes are enabled, then the TTL itself. */
  #createFlagsError(request: WriteRequest): number {
    const { flags, type, ttl } = request
    if (!isCreateMode(flags)) return ErrorCode.BadArguments
    if (hasTtl(flags) && !this.#options.extendedTypesEnabled) return ErrorCode.Unimplemented
    if (type === OpCode.createTTL)
      return hasTtl(flags) && ttl >= 1 && ttl <= ttlMax ? ErrorCode.Ok : ErrorCode.BadArguments
    return hasTtl(flags) ? ErrorCode.BadArguments : ErrorCode.Ok
  }

  #prepareDelete(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { bytes, pathStart, pathEnd } = request
    if (request.isPathNull) return ErrorCode.MarshallingError
    const cut = lastSlash(bytes, pathStart, pathEnd)
    if (cut === -1 || hasNul(bytes, pathStart, pathEnd) || isUndeletable(bytes, pathStart, pathEnd))
      return ErrorCode.BadArguments
    const parent = this.#changes.find(bytes, pathStart, cut)
    if (parent === undefined) return ErrorCode.NoNode
    if (!this.isAllowed(parent, Perms.delete, context)) return ErrorCode.NoAuth
    const node = this.#changes.find(bytes, pathStart, pathEnd)
    if (node === undefined) return ErrorCode.NoNode
    if (request.version !== -1 && request.version !== node.version) return ErrorCode.BadVersion
    if (node.childCount > 0) return ErrorCode.NotEmpty
    this.delete(node, parent, context.zxid)
    writer.writeSpan(bytes, pathStart, pathEnd)
    return ErrorCode.Ok
  }

  /** Deletes a node that has no children. */
  delete(node: PendingNode, parent: PendingNode, zxid: Zxid): void {
    this.#changes.removeChildren(parent, 1, zxid)
    this.#changes.edit(node, zxid)
    node.exists = false
    this.#changes.commit(node)
    const path = { bytes: node.bytes, start: 0, end: node.pathLength }
    this.#addPendingUse(path, { count: -1, bytes: -node.dataLength })
  }

  #prepareSetData(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { bytes, pathStart, pathEnd } = request
    if (!isValidPath(bytes, pathStart, pathEnd)) return ErrorCode.BadArguments
    const node = this.#changes.find(bytes, pathStart, pathEnd)
    if (node === undefined) return ErrorCode.NoNode
    const { hasVersionMark, version } = request
    const zxid = context.zxid + this.#changes.zxidOffset
    // Compatibility: a marked setData raises the version of a node that its multi has created or, with ADMIN, has just written.
    const isAuthorized = hasVersionMark
      ? node.czxid === zxid || this.isAllowed(node, Perms.admin, context)
      : this.isAllowed(node, Perms.write, context)
    if (!isAuthorized) return ErrorCode.NoAuth
    if (hasVersionMark && (node.mzxid !== zxid || version >>> 0 <= node.version >>> 0))
      return ErrorCode.BadArguments
    const path = { bytes, start: pathStart, end: pathEnd }
    const growth = { count: 0, bytes: request.dataLength - node.dataLength }
    if (this.#options.enforceQuota && this.#exceedsQuota(path, growth))
      return ErrorCode.QuotaExceeded
    if (!hasVersionMark && version !== -1 && version !== node.version) return ErrorCode.BadVersion
    this.#changes.edit(node, context.zxid)
    node.version = hasVersionMark ? version : (node.version + 1) | 0
    node.mzxid = zxid
    node.mtime = context.timeMs
    node.dataLength = request.dataLength
    node.contentCrc = this.#writeContent(path, request, writer)
    this.#changes.commit(node)
    this.#addPendingUse(path, growth)
    writer.writeInt(node.version)
    return ErrorCode.Ok
  }

  /** Writes the membership to /zookeeper/config, whose version is always −1 (PrepRequestProcessor, reconfig). */
  prepareReconfig(membership: Uint8Array, context: RequestContext, writer: JuteWriter): number {
    const node = this.#changes.find(configPath, 0, configPath.length)
    if (node === undefined) return ErrorCode.NoNode
    if (!this.isAllowed(node, Perms.write, context)) return ErrorCode.NoAuth
    const { digester } = this.#state
    this.#changes.edit(node, context.zxid)
    node.version = -1
    node.mzxid = context.zxid + this.#changes.zxidOffset
    node.mtime = context.timeMs
    node.dataLength = membership.length
    const pathCrc = digester.pathCrc(configPath, 0, configPath.length)
    node.contentCrc = digester.contentCrc(pathCrc, membership, 0, membership.length)
    this.#changes.commit(node)
    this.pendingChanged()
    writer.writeBuffer(configPath)
    writer.writeBuffer(membership)
    writer.writeInt(-1)
    return ErrorCode.Ok
  }

  #prepareSetAcl(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { bytes, pathStart, pathEnd } = request
    if (!isValidPath(bytes, pathStart, pathEnd)) return ErrorCode.BadArguments
    const aclError = nullAclError(request, context, this.#options)
    if (aclError !== ErrorCode.Ok) return aclError
    const aclId = this.#requestedAcl(request, context.identities)
    if (aclId === undefined) return ErrorCode.InvalidACL
    const node = this.#changes.find(bytes, pathStart, pathEnd)
    if (node === undefined) return ErrorCode.NoNode
    if (!this.isAllowed(node, Perms.admin, context)) return ErrorCode.NoAuth
    if (request.version !== -1 && request.version !== node.aversion) return ErrorCode.BadVersion
    this.#changes.edit(node, context.zxid)
    this.#changes.setAcl(node, aclId)
    node.aversion = (node.aversion + 1) | 0
    this.#changes.commit(node)
    writer.writeSpan(bytes, pathStart, pathEnd)
    this.#state.acls.writeVector(writer, aclId)
    writer.writeInt(node.aversion)
    return ErrorCode.Ok
  }

  #prepareCheck(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { bytes, pathStart, pathEnd } = request
    if (!isValidPath(bytes, pathStart, pathEnd)) return ErrorCode.BadArguments
    writer.writeSpan(bytes, pathStart, pathEnd)
    // A marked check only asks whether the leader knows the mark.
    if (request.hasVersionMark) {
      writer.writeInt(-1)
      return ErrorCode.Ok
    }
    const node = this.#changes.find(bytes, pathStart, pathEnd)
    if (node === undefined) return ErrorCode.NoNode
    if (!this.isAllowed(node, Perms.read, context)) return ErrorCode.NoAuth
    if (request.version !== -1 && request.version !== node.version) return ErrorCode.BadVersion
    writer.writeInt((node.version + 1) | 0)
    return ErrorCode.Ok
  }

  ownerKind(node: PendingNode): OwnerKind {
    const state = this.#state
    const kind = ownerKind(node.ownerHigh, node.ownerLow, state.extendedTypesEnabled)
    if (kind !== 'ttl') return kind
    // The owner may be a session whose id looks like a TTL.
    const applied = state.nodes.find(node.bytes, 0, node.pathLength)
    if (applied !== absent && state.nodes.long(applied, LongField.czxid) === node.czxid)
      return state.ownerKind(applied)
    return this.#changes.ephemerals.has(sessionIdOf(node.ownerHigh, node.ownerLow))
      ? 'session'
      : 'ttl'
  }

  isAllowed(node: PendingNode, perms: number, context: RequestContext): boolean {
    const { acls } = this.#state
    if ((acls.openPerms(node.aclId) & perms) !== 0 || this.#options.skipAcl) return true
    return isAllowed(acls.get(node.aclId), perms, context.identities, this.#options.anySaslUserId)
  }

  /**
   * The id of the requested ACL after `fixAcl`, or undefined if the ACL is invalid.
   *
   * Compatibility: `auth` may add at most 128 KiB plus 32 times the request's size to a transaction, and never more than `jute.maxbuffer`
   * (InvalidACL). Apache ZooKeeper has no bound, so a short request from a client with many identities becomes a huge transaction.
   */
  #requestedAcl(request: WriteRequest, identities: readonly Identity[]): number | undefined {
    const { acls } = this.#state
    this.#requestedBytes += request.aclEnd - request.pathStart
    const addedBytesMax = Math.min(
      this.#options.juteMaxBuffer - this.#keeperBytes,
      freeExpansionBytes + expansionFactorMax * this.#requestedBytes,
    )
    if (request.isSequential) this.#addedBytes += sequenceBytes
    if (this.#addedBytes > addedBytesMax) return undefined
    const known = acls.findVector(request.bytes, request.aclStart, request.aclEnd)
    if (known !== undefined && acls.isFinal(known)) return known
    const requested = request.readAcl()
    const wanted = ancestorRequestOf(requested, request)
    const ancestor = wanted && this.#changes.find(request.bytes, request.pathStart, wanted.pathEnd)
    const copy = wanted && ancestor && copyAcl(acls.get(ancestor.aclId), wanted)
    this.#addedBytes += copy
      ? encodedBytes(copy.map(({ id }) => id))
      : expandedBytes(requested, identities)
    if (this.#addedBytes > addedBytesMax) return undefined
    const fixed = copy ?? fixAcl(requested, identities, this.#options.aclSchemes)
    return fixed === null ? undefined : acls.intern(fixed)
  }

  /** Proposals in flight count too. Compatibility: Apache ZooKeeper counts only applied writes, so a burst can exceed its hard limits. */
  #exceedsQuota(path: PathSpan, growth: QuotaUse): boolean {
    const quota = this.#quotas.nearest(path.bytes, path.start, path.end)
    // The registry of members is exempt: any client may set a quota, which could otherwise block server joins and autopilot.
    if (quota === undefined || isInRegistry(path.bytes, path.start, path.end)) return false
    // Counted once for all quotas, and not again with each operation of a burst.
    this.#pendingUseByQuota ??= this.#countPendingUse()
    return wouldExceed(quota, growth, this.#pendingUseByQuota.get(quota))
  }

  #addPendingUse(path: PathSpan, growth: QuotaUse): void {
    if (this.#pendingUseByQuota === undefined) return
    const quota = this.#quotas.nearest(path.bytes, path.start, path.end)
    if (quota !== undefined) addUse(this.#pendingUseByQuota, quota, growth)
  }

  #countPendingUse(): Map<Quota, QuotaUse> {
    const { nodes } = this.#state
    const useByQuota = new Map<Quota, QuotaUse>()
    for (const { bytes: path, pathLength, exists, dataLength } of this.#changes.edited()) {
      const quota = this.#quotas.nearest(path, 0, pathLength)
      if (quota === undefined) continue
      const node = nodes.find(path, 0, pathLength)
      const isThere = node !== absent
      const lengthBefore = isThere ? Math.max(0, nodes.int(node, IntField.dataLength)) : 0
      addUse(useByQuota, quota, {
        count: Number(exists) - Number(isThere),
        bytes: (exists ? dataLength : 0) - lengthBefore,
      })
    }
    return useByQuota
  }
}

const quotaRoot = utf8Encode('/zookeeper/quota')
/** The length of a sequential node's suffix. */
const sequenceBytes = 10
const freeExpansionBytes = 128 * 1_024
const expansionFactorMax = 32

function addUse(useByQuota: Map<Quota, QuotaUse>, quota: Quota, growth: QuotaUse): void {
  const { count, bytes } = useByQuota.get(quota) ?? { count: 0, bytes: 0 }
  useByQuota.set(quota, { count: count + growth.count, bytes: bytes + growth.bytes })
}

function nullAclError(
  request: WriteRequest,
  { identities }: RequestContext,
  { aclSchemes }: PreparerOptions,
): number {
  return request.hasNullAclEntry
    ? nullEntryError(request.readAclEntries(), identities, aclSchemes)
    : ErrorCode.Ok
}

function setOwner(node: PendingNode, request: WriteRequest, context: RequestContext): void {
  if (request.isEphemeral) {
    node.ownerHigh = context.sessionHigh
    node.ownerLow = context.sessionLow
  } else if (request.type === OpCode.createContainer) {
    node.ownerHigh = containerOwnerHigh
    node.ownerLow = 0
  } else if (request.type === OpCode.createTTL) {
    node.ownerHigh = ttlOwnerHigh(request.ttl)
    node.ownerLow = ttlOwnerLow(request.ttl)
  } else {
    node.ownerHigh = 0
    node.ownerLow = 0
  }
}

/** A loop is faster than creating a view to search. */
function hasNul(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] === 0) return true
  return false
}
