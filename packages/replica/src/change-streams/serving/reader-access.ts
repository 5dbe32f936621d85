/**
 * Decides what one reader may see of changes and nodes, for the time of one page. Streams, histories and undos all ask it (ADR 76).
 *
 * 1. A change is shown in full only if the reader had a grant at that time, and three ACLs allow reading: the node's at that time, its
 *    latest one, and that of the path's latest node.
 * 2. Otherwise a reader that could list the parent then and now learns of a creation or deletion. One that could read the node learns of
 *    the ACL change or deletion after which it must drop its copy. Neither learns the value or the Stat.
 * 3. A value that was written before a grant or before a request to forget is shown only if it is known to have outlasted that moment.
 */
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { ChangeFlag, ChangeType } from '@quorate/protocol/client/change-records'
import { lastSlash } from '@quorate/protocol/client/path'
import { readPlainStat, type Stat, statLength } from '@quorate/protocol/client/stat'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { hasVerifiedLogin, type Identity, isSuper } from '@quorate/tree/acl/identity'
import { absent } from '@quorate/tree/store/node-store'
import { isPrivateNode, isPrivatePath, mayBeUnlisted } from '../../access/unlisted-nodes.ts'
import { forgottenBoundsOf } from '../../access/forgotten-paths.ts'
import { isBeforeGrant, type PastBounds, pastBoundsOf } from '../../access/past-bounds.ts'
import { isAccessNode, isAccessPath } from '../../access/stored-access.ts'
import type { JournalReader } from '../../change-journal/journal-reader.ts'
import type { ChangeSource, GroupView, LatestNode } from './change-source.ts'

/** The ChangeFlag bits with which a change is shown. */
export const Visibility: Readonly<Record<'full' | 'unreadable' | 'forgotten' | 'hidden', number>> =
  {
    full: 0,
    unreadable: ChangeFlag.unreadable,
    forgotten: ChangeFlag.unreadable | ChangeFlag.forgotten,
    hidden: -1,
  }

const nobody: readonly Identity[] = []

export class ReaderAccess {
  /** Whether every decision so far would have been the same for any reader whose grant is old enough. */
  isCommon: boolean
  readonly bounds: PastBounds
  readonly #source: ChangeSource
  readonly #identities: readonly Identity[]
  readonly #view: GroupView | undefined
  readonly #isUnrestricted: boolean
  readonly #lastForgottenZxid: Zxid = 0
  /** Each path ends with a slash. */
  #forgottenByPath: Map<string, Zxid> | undefined
  /** The states that were replaced only after the grant, and the values that were replaced only after their path was forgotten. */
  #outlasting: Set<string> | undefined
  /** Where one transaction last deletes each path. */
  #deletions: { readonly zxid: Zxid; readonly atByPath: Map<string, number> } | undefined
  /** The last two ACLs that allowed reading: as a rule, the journal's and the tree's copy of the same one. */
  #readable: readonly Acl[] | undefined
  #readableBefore: readonly Acl[] | undefined

  constructor(
    source: ChangeSource,
    identities: readonly Identity[],
    { path, view }: { readonly path: Uint8Array; readonly view?: GroupView | undefined },
    fromZxid: Zxid = 0,
  ) {
    const { skipAcl } = source.options
    this.#source = source
    this.#identities = identities
    this.#view = view
    this.#isUnrestricted = skipAcl || isSuper(identities)
    this.isCommon = skipAcl || !this.#isUnrestricted
    const text = utf8Decode(path, 0, path.length)
    this.bounds = view?.bounds ?? {
      ...pastBoundsOf(source.access?.policy, identities, text),
      forgotten: forgottenBoundsOf(source.access?.forgotten, text, 0, fromZxid),
    }
    for (const { zxid } of this.bounds.forgotten ?? [])
      this.#lastForgottenZxid = Math.max(this.#lastForgottenZxid, zxid)
  }

  /** @returns a {@link Visibility} */
  visibilityOf(change: JournalReader): number {
    const { type } = change
    const isDeletion = type === ChangeType.deleted
    if (this.allowsOn(change, Perms.read))
      return !isDeletion && this.isForgotten(change, 'after')
        ? Visibility.forgotten
        : Visibility.full
    if (type === ChangeType.changed || this.lackedGrant(change)) return Visibility.hidden
    const mayHaveCopy =
      type !== ChangeType.created &&
      this.allows(isDeletion ? change.acl : change.otherAcl, Perms.read)
    return mayHaveCopy || this.#isListed(change) ? Visibility.unreadable : Visibility.hidden
  }

  lackedGrant(change: JournalReader): boolean {
    const { bounds } = this
    return isBeforeGrant(bounds, change) && isBeforeGrant(bounds, change, this.pathOf(change))
  }

  /** For a reader that keeps no copies. */
  showsName(change: JournalReader): boolean {
    const visibility = this.visibilityOf(change)
    return visibility === Visibility.unreadable
      ? this.#isListed(change)
      : visibility !== Visibility.hidden
  }

  /** Whether the reader had the permission when the change was made, and has it now. */
  allowsOn(change: JournalReader, perms: number, acl: readonly Acl[] = change.acl): boolean {
    return !this.lackedGrant(change) && this.#aclsAllow(change, perms, acl)
  }

  /** Whether the change precedes the grant, but has left the state that the reader could read once it had the grant. */
  showsStateAtGrant(change: JournalReader): boolean {
    if (change.type === ChangeType.deleted || !this.lackedGrant(change)) return false
    // The reader has lost its grant while the request waited.
    if (this.bounds.grant!.zxid === Number.MAX_SAFE_INTEGER) return false
    return (
      this.#hasOutlasted(change, stateKey) &&
      this.#aclsAllow(change, Perms.read, change.acl) &&
      !this.isForgotten(change, 'after')
    )
  }

  /** Whether the node's value on that side of the change is forgotten. */
  isForgotten(change: JournalReader, side: 'before' | 'after'): boolean {
    if (change.zxid > this.#lastForgottenZxid || change.zxid > this.#forgottenZxidOf(change))
      return false
    return (
      (side === 'before' && change.type !== ChangeType.acl) || !this.#hasOutlasted(change, valueKey)
    )
  }

  /** When reading backwards, call it for each change. It shows how long the state before it has lasted. */
  passed(change: JournalReader): void {
    const { type } = change
    const hasBounds = this.bounds.grant !== undefined || this.#lastForgottenZxid > 0
    if (!hasBounds || type === ChangeType.created) return
    const before = { ...statOf(change) }
    if (type === ChangeType.changed) before.version = (before.version - 1) | 0
    if (type === ChangeType.acl) before.aversion = (before.aversion - 1) | 0
    const path = this.pathOf(change)
    const outlasting = (this.#outlasting ??= new Set())
    if (!this.lackedGrant(change)) outlasting.add(stateKey(before) + path)
    if (!this.isForgotten(change, 'before')) outlasting.add(valueKey(before) + path)
  }

  pathOf({ bytes, pathStart, pathEnd }: JournalReader): string {
    return utf8Decode(bytes, pathStart, pathEnd)
  }

  shown(acl: readonly Acl[]): readonly Acl[] {
    return this.#source.access?.policy.shownAcl(acl, this.#identities) ?? acl
  }

  mayRead(node: number): boolean {
    const { tree } = this.#source
    if (!this.allows(tree.acl(node), Perms.read)) return false
    return !isPrivateNode(tree, node) || (!isAccessNode(tree, node) && this.#hasLogin())
  }

  allows(acl: readonly Acl[], perms: number): boolean {
    if (this.#isUnrestricted) return true
    const isRead = perms === Perms.read
    if (isRead && (acl === this.#readable || acl === this.#readableBefore)) return true
    if (!isAllowed(acl, perms, nobody)) {
      this.isCommon = false
      if (!isAllowed(acl, perms, this.#identities, this.#source.options.anySaslUserId)) return false
    }
    if (isRead) {
      this.#readableBefore = this.#readable
      this.#readable = acl
    }
    return true
  }

  #aclsAllow(change: JournalReader, perms: number, acl: readonly Acl[]): boolean {
    const { type, bytes, pathStart, pathEnd } = change
    if (isAccessPath(bytes, pathStart, pathEnd)) return false
    if (isPrivatePath(bytes, pathStart, pathEnd) && !this.#hasLogin()) return false
    if (this.#isUnrestricted) return true
    if (!this.allows(acl, perms)) return false
    const { czxid } = change
    const departed = this.#view?.departedNode(
      bytes.subarray(pathStart, pathEnd),
      czxid,
      change.zxid,
    )
    const latest = departed ? departed.latest : latestNode(this.#source, bytes, pathStart, pathEnd)
    if (latest !== undefined && latest.czxid >= czxid && !this.allows(latest.acl, perms))
      return false
    if (type === ChangeType.deleted || (latest?.czxid === czxid && latest.version !== undefined))
      return true
    const last = departed
      ? departed.acl
      : this.#source.journal.deletedAclOf(bytes, pathStart, pathEnd, czxid)
    return last === undefined || this.allows(last, perms)
  }

  #hasLogin(): boolean {
    this.isCommon = false
    return hasVerifiedLogin(this.#identities)
  }

  #isListed(change: JournalReader): boolean {
    if (!this.allows(change.otherAcl, Perms.read)) return false
    const { bytes, pathStart, pathEnd, zxid } = change
    if (mayBeUnlisted(bytes, pathStart, pathEnd)) return false
    const parent = this.#latestAt(
      change,
      Math.max(lastSlash(bytes, pathStart, pathEnd), pathStart + 1),
    )
    // An ACL change does not record the parent's ACL, and the index may lack that of a deleted parent.
    if (change.type === ChangeType.acl && parent?.version === undefined) return false
    return parent === undefined || parent.zxid < zxid || this.allows(parent.acl, Perms.read)
  }

  /** The latest node at the change's path up to `end`. */
  #latestAt({ bytes, pathStart, zxid }: JournalReader, end: number): LatestNode | undefined {
    const departed = this.#view?.departedNode(bytes.subarray(pathStart, end), 0, zxid)
    return departed ? departed.latest : latestNode(this.#source, bytes, pathStart, end)
  }

  #hasOutlasted(change: JournalReader, keyOf: typeof valueKey): boolean {
    const key = keyOf(statOf(change))
    const isKnown =
      this.#outlasting?.has(key + this.pathOf(change)) === true ||
      keyOf(this.#latestAt(change, change.pathEnd) ?? {}) === key
    return isKnown && !this.#isTransient(change)
  }

  /** Whether one transaction creates and deletes the node. A successor from that transaction has the same czxid. */
  #isTransient(change: JournalReader): boolean {
    const { zxid } = change
    if (change.czxid !== zxid || change.isLastChange) return false
    if (this.#deletions?.zxid !== zxid) {
      this.#deletions = { zxid, atByPath: new Map() }
      const other = this.#source.journal.readAfter(zxid - 1)
      for (other.nextEntry(); other.nextChange();)
        if (other.type === ChangeType.deleted)
          this.#deletions.atByPath.set(this.pathOf(other), other.pathStart)
    }
    return (this.#deletions.atByPath.get(this.pathOf(change)) ?? 0) > change.pathStart
  }

  #forgottenZxidOf(change: JournalReader): Zxid {
    const byPath = (this.#forgottenByPath ??= new Map(
      this.bounds
        .forgotten!.toSorted((a, b) => a.zxid - b.zxid)
        .map(({ path, zxid }) => [path.replace(/\/?$/, '/'), zxid]),
    ))
    const path = this.pathOf(change).replace(/\/?$/, '/')
    let zxid = 0
    for (let end = 1; end > 0; end = path.indexOf('/', end) + 1)
      zxid = Math.max(zxid, byPath.get(path.slice(0, end)) ?? 0)
    return zxid
  }
}

const valueKey = ({ czxid, version }: Partial<Stat>): string => `${czxid} ${version}`
const stateKey = (state: Partial<Stat>): string => `${valueKey(state)} ${state.aversion}`

export function statOf({ bytes, statAt }: JournalReader, at: number = statAt): Stat {
  return readPlainStat(new JuteReader(bytes, at, at + statLength))
}

/** The node at the path, or else the last one there whose ACL the journal has indexed. */
export function latestNode(
  { tree, journal }: Pick<ChangeSource, 'tree' | 'journal'>,
  bytes: Uint8Array,
  start: number,
  end: number,
): LatestNode | undefined {
  const { znodes } = tree
  const node = znodes.find(bytes, start, end)
  if (node === absent) return journal.lastNodeAt(bytes, start, end)
  const czxid = znodes.czxid(node)
  const version = znodes.version(node)
  const aversion = znodes.aversion(node)
  return { zxid: Number.MAX_SAFE_INTEGER, czxid, acl: tree.acl(node), version, aversion }
}
