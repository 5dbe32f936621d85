/**
 * Recognises the nodes that recipes keep for themselves, so that a tool which makes a subtree equal to a source leaves them alone.
 *
 * A name alone is no evidence, because a user's file may be called `history` or `locks`. The node must also have the recipe's layout.
 * Counters, shared values and plain barriers are ordinary nodes, which only a container above them gives away.
 */
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { clockName, recordName } from '../firing/firing-node.ts'
import { parsePriorityName } from '../queue/priority.ts'
import {
  entriesName,
  historyName,
  itemKind,
  leasesName,
  locksName,
  partyName,
  readyName,
  takenName,
  touchedName,
} from './node-names.ts'
import { parseSequenced } from './sequence.ts'

export interface ListedChild {
  readonly name: string
  /** Apache ZooKeeper reports container and TTL nodes as persistent. */
  readonly type: 'persistent' | 'container' | 'ttl' | 'ephemeral'
  readonly data: Uint8Array | null
  readonly version: number
  /** The names of its own children. Ephemeral ones may be left out. */
  readonly childNames: readonly string[]
}

type ChildByName = ReadonlyMap<string, ListedChild>

/** A version number. The leading zero sets it apart from a time in seconds, or a date with an hour, which also have ten digits. */
const versionPattern = /^0\d{9}$/
/** The names of members and lock nodes start with a UUID, in Curator's or kazoo's spelling. */
const ownNodePattern = /^(_c_)?[\da-f]{8}(-?[\da-f]{4}){3}-?[\da-f]{12}/
const recordPattern = /^\{"version":\d+,.*"firings":\[/
const disabledHead = '{"version":1,"disabled":['
/** The list of firings starts within this many bytes, because only one key of 128 characters precedes it. */
const recordHeadBytes = 1_024

/**
 * @param children all children of one node, including the ephemeral ones
 * @returns the names of those that belong to a recipe or a session, as does everything below them
 */
export function recipeNodesAmong(children: readonly ListedChild[]): ReadonlySet<string> {
  const childByName = new Map(children.map((child) => [child.name, child]))
  const own = children.filter(
    (child) => child.type !== 'persistent' || hasLayout(child, childByName),
  )
  return new Set(own.map(({ name }) => name))
}

/** Whether a value is the list of a service's disabled instances. Its node may be an ordinary one. */
export function isRecipeValue(data: Uint8Array): boolean {
  return utf8Decode(data, 0, Math.min(data.length, disabledHead.length)) === disabledHead
}

function hasLayout(child: ListedChild, siblings: ChildByName): boolean {
  const { name, childNames } = child
  switch (name) {
    case historyName:
      return isEmpty(child) && childNames.some((version) => versionPattern.test(version))
    case recordName:
      return isRecord(child) || (isEmptyLeaf(child) && isEmptyLeaf(siblings.get(clockName)))
    case clockName: {
      const record = siblings.get(recordName)
      return isEmptyLeaf(child) && record !== undefined && hasLayout(record, siblings)
    }
    case entriesName:
      return holdsItems(child) && (childNames.length > 0 || holdsItems(siblings.get(takenName)))
    case takenName:
      return holdsItems(child) && holdsItems(siblings.get(entriesName))
    case locksName:
      return [leasesName, partyName].some((other) => {
        const sibling = siblings.get(other)
        return sibling !== undefined && hasLayout(sibling, siblings)
      })
    case leasesName:
      return holdsMembers(child) && holdsMembers(siblings.get(locksName))
    case partyName:
      return holdsMembers(child) && isEmpty(siblings.get(locksName))
    case readyName:
      return isEmptyLeaf(child) && [...siblings.values()].some(isMember)
    case touchedName:
      // The recipe keeps writing the empty value, which a tool that skips unchanged nodes never does.
      return isEmptyLeaf(child) && child.version > 0
    default:
      return isItem(name)
  }
}

function isItem(name: string): boolean {
  const item = name.startsWith(itemKind)
    ? parseSequenced(name, [itemKind])
    : parsePriorityName(name)
  return item !== undefined
}

function isMember({ name, type }: ListedChild): boolean {
  return type === 'ephemeral' && ownNodePattern.test(name)
}

function isRecord({ data }: ListedChild): boolean {
  if (data === null) return false
  return recordPattern.test(utf8Decode(data, 0, Math.min(data.length, recordHeadBytes)))
}

function isEmpty(node: ListedChild | undefined): node is ListedChild {
  return node !== undefined && (node.data?.length ?? 0) === 0
}

function isEmptyLeaf(node: ListedChild | undefined): boolean {
  return isEmpty(node) && node.childNames.length === 0
}

function holdsItems(node: ListedChild | undefined): boolean {
  return isEmpty(node) && node.childNames.every(isItem)
}

function holdsMembers(node: ListedChild | undefined): boolean {
  return isEmpty(node) && node.childNames.every((name) => ownNodePattern.test(name))
}
