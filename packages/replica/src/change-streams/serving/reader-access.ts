/**
 * Decides what one reader may see of changes and nodes, for the time of one page.
 *
 * 1. A change is shown in full only if the node's ACL at that time and its latest ACL both allow reading. The latest ACL is the present
 *    one or the one at the node's deletion, and never that of a later node with the same path.
 * 2. Otherwise a reader that could list the parent learns of a creation or deletion, and one that could read the node learns of the ACL
 *    change that ended its access. Neither learns the value or the Stat.
 */
import { type Acl, ChangeType, Perms, type Zxid } from '@quorate/protocol'
import { absent, type Identity, isAllowed, isSuper } from '@quorate/tree'
import { isAccessNode, isAccessPath } from '../../access/stored-access.ts'
import type { JournalReader } from '../../change-journal/journal-reader.ts'
import type { ChangeSource, GroupView } from './change-source.ts'

export type Visibility = 'full' | 'unreadable' | 'hidden'

const nobody: readonly Identity[] = []

export class ReaderAccess {
  /** Whether every decision so far would have been the same for any reader. */
  isCommon: boolean
  readonly #source: ChangeSource
  readonly #identities: readonly Identity[]
  readonly #view: GroupView | undefined
  readonly #isUnrestricted: boolean
  /** The last two ACLs that allowed reading: as a rule, the journal's and the tree's copy of the same one. */
  #readable: readonly Acl[] | undefined
  #readableBefore: readonly Acl[] | undefined

  constructor(source: ChangeSource, identities: readonly Identity[], view: GroupView | undefined) {
    const { skipAcl } = source.options
    this.#source = source
    this.#identities = identities
    this.#view = view
    this.#isUnrestricted = skipAcl || isSuper(identities)
    this.isCommon = skipAcl || !this.#isUnrestricted
  }

  visibilityOf(change: JournalReader): Visibility {
    if (this.allowsOn(change, Perms.read)) return 'full'
    if (change.type === ChangeType.changed) return 'hidden'
    return this.allows(change.otherAcl, Perms.read) ? 'unreadable' : 'hidden'
  }

  /** Whether the reader had the permission when the change was made, and has it under the node's latest ACL. */
  allowsOn(change: JournalReader, perms: number, acl: readonly Acl[] = change.acl): boolean {
    if (isAccessPath(change.bytes, change.pathStart, change.pathEnd)) return false
    if (this.#isUnrestricted) return true
    if (!this.allows(acl, perms)) return false
    if (change.type === ChangeType.deleted) return true
    const { bytes, pathStart, pathEnd, czxid, zxid } = change
    const verdict = this.#view?.allowsLatest?.(
      bytes.subarray(pathStart, pathEnd),
      czxid,
      zxid,
      perms,
    )
    if (verdict !== undefined) return verdict
    const latest = latestAcl(this.#source, bytes, pathStart, pathEnd, czxid)
    return latest === undefined || this.allows(latest, perms)
  }

  shown(acl: readonly Acl[]): readonly Acl[] {
    return this.#source.access?.policy.shownAcl(acl, this.#identities) ?? acl
  }

  mayRead(node: number): boolean {
    const { tree } = this.#source
    return this.allows(tree.acl(node), Perms.read) && !isAccessNode(tree, node)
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
}

/** The latest ACL of the node that `czxid` created at this path. Undefined if it is gone and its ACL was never changed. */
function latestAcl(
  { tree, journal }: ChangeSource,
  bytes: Uint8Array,
  start: number,
  end: number,
  czxid: Zxid,
): readonly Acl[] | undefined {
  const node = tree.znodes.find(bytes, start, end)
  if (node !== absent && tree.znodes.czxid(node) === czxid) return tree.acl(node)
  return journal.deletedAclOf(bytes, start, end, czxid)
}
