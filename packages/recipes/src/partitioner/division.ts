/**
 * Decides which member of a partitioner gets which items.
 *
 * 1. Every item that any member lists goes to exactly one member that lists it.
 * 2. No item could pass to a member whose share is smaller by two or more. With equal lists, the shares differ by at most one.
 * 3. An item moves only to satisfy 1 or 2. So a member that leaves interrupts no other, and one that joins takes only its own share.
 */
import { isJsonObject, parseJson } from '@quorate/protocol/platform/json'

/** Returns the items that belong to the member `identifier`. `members` and `items` are sorted. */
export type Divide = (
  identifier: string,
  members: readonly string[],
  items: readonly string[],
) => readonly string[]

/** The sorted items of each member, by the name of its party node. */
export type Division = ReadonlyMap<string, readonly string[]>

/** The items that each member can work on, by the name of its party node. */
export type Lists = ReadonlyMap<string, ReadonlySet<string>>

interface Draft {
  readonly name: string
  readonly list: ReadonlySet<string>
  readonly items: string[]
}

const formatVersion = 1

/** The division for these members that differs least from `previous`. Every process computes the same result. */
export function rebalance(previous: Division, lists: Lists): Division {
  const unassigned = new Set([...lists.values()].flatMap((list) => [...list]))
  const drafts = sorted(lists.keys()).map((name): Draft => {
    const list = lists.get(name)!
    const kept = previous.get(name)?.filter((item) => list.has(item) && unassigned.delete(item))
    return { name, list, items: kept ?? [] }
  })
  for (const item of sorted(unassigned)) {
    const able = drafts.filter(({ list }) => list.has(item))
    able.reduce((a, b) => (b.items.length < a.items.length ? b : a)).items.push(item)
  }
  while (moveOne(drafts));
  return new Map(drafts.map(({ name, items }) => [name, sorted(items)]))
}

/** Moves an item from the largest share that can give one to the smallest that can take one. Returns false if there is no such pair. */
function moveOne(drafts: readonly Draft[]): boolean {
  const bySize = drafts.toSorted((a, b) => a.items.length - b.items.length)
  const largestFirst = bySize.toReversed()
  for (const taker of bySize)
    for (const giver of largestFirst) {
      if (giver.items.length - taker.items.length < 2) break
      // The last items have just been added, so nobody works on them yet.
      const at = giver.items.findLastIndex((item) => taker.list.has(item))
      if (at < 0) continue
      taker.items.push(...giver.items.splice(at, 1))
      return true
    }
  return false
}

/** The division of kazoo's SetPartitioner. Nearly every item moves when a member joins or leaves. */
export const roundRobin: Divide = (identifier, members, items) => {
  const at = members.indexOf(identifier)
  return items.filter((_, i) => i % members.length === at)
}

/** Gives the same order in every process, whatever its locale. */
export function sorted(names: Iterable<string>): string[] {
  return [...names].toSorted()
}

/** The value of a party node: `{ "version": 1, "items": [item, …] }`. */
export function formatList(items: readonly string[]): string {
  return JSON.stringify({ version: formatVersion, items })
}

/** @returns undefined for the value of a member that computes its share by itself, as kazoo's do */
export function parseList(text: string): ReadonlySet<string> | undefined {
  const items = fieldOf(text, 'items')
  return isNames(items) ? new Set(items) : undefined
}

/** The value of the division's node: `{ "version": 1, "shares": { member: [item, …], … } }`. */
export function formatDivision(division: Division): string {
  return JSON.stringify({ version: formatVersion, shares: Object.fromEntries(division) })
}

export function parseDivision(text: string): Division | undefined {
  const shares = fieldOf(text, 'shares')
  if (!isJsonObject(shares) || !Object.values(shares).every(isNames)) return undefined
  return new Map(Object.entries(shares as Record<string, readonly string[]>))
}

function fieldOf(text: string, name: string): unknown {
  const json = parseJson(text)
  return isJsonObject(json) && json['version'] === formatVersion ? json[name] : undefined
}

function isNames(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((name) => typeof name === 'string')
}
