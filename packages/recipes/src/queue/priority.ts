/** Names of items with a priority, as kazoo has them: `entry-PPP-NNNNNNNNNN`. */
import { ZooKeeperError } from '@quorate/client/core'
import { type CzxidByName, sortByCzxid } from '../foundation/creation-order.ts'
import { compareSequence, parseSequenced, type Sequenced } from '../foundation/sequence.ts'

const priorityDefault = 100
const priorityMax = 999
const priorityPattern = /^entry-\d{3}-/
const kindLength = 'entry-000-'.length

/** @throws ZooKeeperError BadArguments */
export function priorityName(path: string, priority: number = priorityDefault): string {
  if (!Number.isInteger(priority) || priority < 0 || priority > priorityMax) {
    const message = `Invalid priority ${priority}. Use an integer from 0 to ${priorityMax}.`
    throw new ZooKeeperError('BadArguments', { path, op: 'put', message })
  }
  return `entry-${String(priority).padStart(3, '0')}-`
}

/** Returns undefined for any other name. */
export function parsePriorityName(name: string): Sequenced | undefined {
  return priorityPattern.test(name) ? parseSequenced(name, [name.slice(0, kindLength)]) : undefined
}

/** Sorts by priority, lowest number first, and then by age. */
export function orderByPriority(
  names: readonly string[],
  czxidByName?: CzxidByName,
): readonly string[] {
  const items = names.map(parsePriorityName).filter((item) => item !== undefined)
  const oldestFirst =
    czxidByName === undefined
      ? items.toSorted((a, b) => compareSequence(a.sequence, b.sequence))
      : sortByCzxid(items, czxidByName)
  return oldestFirst
    .toSorted((a, b) => (a.kind === b.kind ? 0 : a.kind < b.kind ? -1 : 1))
    .map(({ name }) => name)
}
