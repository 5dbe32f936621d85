/**
 * The order of sequential nodes whose numbers cannot be trusted.
 *
 * Apache ZooKeeper stores a parent's counter only when it increases (`DataTree.createNode`), so the counter stays at
 * 2147483647. The leader numbers a create from its pending changes, where the counter does overflow:
 *
 *     three creates in flight together    2147483647, -2147483648, -2147483647
 *     a create after those have committed 2147483647
 *
 * From then on numbers repeat and say nothing about order. The czxid still does, so it is read whenever such a number
 * appears. Quorate's counter wraps instead, but a client cannot tell which server chose a number.
 */
import type { CallOptions, Zxid } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import type { BytesClient } from './bytes-client.ts'
import { compareSequence, type Sequenced } from './sequence.ts'

export type CzxidByName = ReadonlyMap<string, Zxid>

const sequenceMax = 0x7fff_ffff
/** Stays well below the client's limit of calls in flight. */
export const readsInFlightMax = 64

/** Whether a server may give the same number to another child of the same parent. */
export function mayRepeat(sequence: number): boolean {
  return sequence === sequenceMax || sequence < 0
}

/** Whether the numbers alone are not enough to order these nodes. */
export function needsCzxids(nodes: readonly Sequenced[]): boolean {
  return nodes.length > 1 && nodes.some(({ sequence }) => mayRepeat(sequence))
}

/** Reads the czxid that orders each child. Children that no longer exist are omitted. */
export async function readCzxids(
  zk: BytesClient,
  parent: string,
  names: readonly string[],
  options: CallOptions = {},
): Promise<CzxidByName> {
  const czxidByName = new Map<string, Zxid>()
  const read = async (name: string): Promise<void> => {
    const czxid = inheritedCzxid(name) ?? (await zk.exists(childPath(parent, name), options))?.czxid
    if (czxid !== undefined) czxidByName.set(name, czxid)
  }
  for (let start = 0; start < names.length; start += readsInFlightMax)
    await Promise.all(names.slice(start, start + readsInFlightMax).map(read))
  return czxidByName
}

/** Sorts oldest first, and omits nodes without a czxid. Nodes of one transaction are ordered by number. */
export function sortByCzxid(
  nodes: readonly Sequenced[],
  czxidByName: CzxidByName,
): readonly Sequenced[] {
  return nodes
    .filter(({ name }) => czxidByName.has(name))
    .toSorted(
      (a, b) =>
        czxidByName.get(a.name)! - czxidByName.get(b.name)! ||
        compareSequence(a.sequence, b.sequence),
    )
}

/**
 * Encodes an older node's czxid for the name of a node that takes over its queue position, as a downgraded lock does. Sorted by its own
 * czxid, the new node would come after the waiters. Empty while the sequence counter is far from overflowing.
 */
export function inheritanceMark(older: {
  readonly sequence: number
  readonly czxid: Zxid
}): string {
  const isFarFromLimit = older.sequence >= 0 && older.sequence < 2 ** 30
  return isFarFromLimit ? '' : `-czxid-${older.czxid}-`
}

/** The czxid in the name's {@link inheritanceMark}, if it has one. */
export function inheritedCzxid(name: string): Zxid | undefined {
  const digits = /-czxid-(\d+)-/.exec(name)?.[1]
  return digits === undefined ? undefined : Number(digits)
}
