/** Names of items with a priority, as kazoo has them: `entry-PPP-NNNNNNNNNN`. */
import { ZooKeeperError } from '@quorate/client/core'
import { type CzxidByName, sortByCzxid } from '../foundation/creation-order.ts'
import { compareSequence, parseSequenced } from '../foundation/sequence.ts'

const priorityDefault = 100
const priorityMax = 999

/** @throws ZooKeeperError BadArguments */
export function priorityName(path: string, priority: number = priorityDefault): string {
  if (!Number.isInteger(priority) || priority < 0 || priority > priorityMax) {
    const message = `Invalid priority ${priority}. Use an integer from 0 to ${priorityMax}.`
    throw new ZooKeeperError('BadArguments', { path, op: 'put', message })
  }
  return `entry-${String(priority).padStart(3, '0')}-`
}

/** Sorts by priority, lowest number first, and then by age. */
export function orderByPriority(
  names: readonly string[],
  czxidByName?: CzxidByName,
): readonly string[] {
  const items = names.flatMap((name) => {
    const kind = /^entry-\d{3}-/.exec(name)?.[0]
    const item = kind === undefined ? undefined : parseSequenced(name, [kind])
    return item === undefined ? [] : [item]
  })
  const oldestFirst =
    czxidByName === undefined
      ? items.toSorted((a, b) => compareSequence(a.sequence, b.sequence))
      : sortByCzxid(items, czxidByName)
  return oldestFirst
    .toSorted((a, b) => (a.kind === b.kind ? 0 : a.kind < b.kind ? -1 : 1))
    .map(({ name }) => name)
}
