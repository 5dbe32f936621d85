/**
 * The voters of a membership, parsed from its text independently of the servers' own parser.
 *
 * Without groups, a quorum is a majority of the voters. With groups, it is more than half of the weight in each of a majority of the groups
 * that have any weight.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface Electorate {
  /** The zxid of the transaction that created this membership. */
  readonly version: Zxid
  readonly text: string
  /** Names of all members. */
  readonly members: ReadonlySet<string>
  readonly nameById: ReadonlyMap<number, string>
  /** Names of the voters. */
  readonly voters: readonly string[]
  /** The voters' weights, by group. Undefined if there are no groups, so that each voter counts as one. */
  readonly groups: readonly ReadonlyMap<string, number>[] | undefined
}

/** Parses a membership's text. A member is named after the simulated machine in its line, or else `server` plus its ID. */
export function electorateOf(text: string): Electorate {
  const lines = text.split(/[\n,]/)
  const nameById = new Map<number, string>()
  for (const line of lines) {
    const [, id, machine] = /^server\.(\d+)=(server\d+(?=:))?/.exec(line) ?? []
    if (id !== undefined) nameById.set(Number(id), machine ?? `server${id}`)
  }
  const nameOf = (id: string | undefined): string => nameById.get(Number(id)) ?? `server${id}`
  const voters: string[] = []
  const weights = new Map<string, number>()
  const groups: string[][] = []
  let version: Zxid = 0
  for (const line of lines) {
    const [, kind, id, value = ''] = /^(server|group|weight)\.(\d+)=(.*)$/.exec(line) ?? []
    if (kind === 'server' && !value.includes(':observer')) voters.push(nameOf(id))
    if (kind === 'weight') weights.set(nameOf(id), Number(value))
    if (kind === 'group') groups.push(value.split(':').map(nameOf))
    const hex = /^version=([0-9a-f]+)$/.exec(line)?.[1]
    if (hex !== undefined) version = Number.parseInt(hex, 16)
  }
  const members = new Set(nameById.values())
  if (groups.length === 0) return { version, text, members, nameById, voters, groups: undefined }
  const weighted = groups.map(
    (names) => new Map(names.map((name) => [name, weights.get(name) ?? 1] as const)),
  )
  return { version, text, members, nameById, voters, groups: weighted }
}

/** Whether the voters for which `isIn` is true form a quorum. */
export function isQuorum({ voters, groups }: Electorate, isIn: (name: string) => boolean): boolean {
  if (groups === undefined) return 2 * voters.filter((name) => isIn(name)).length > voters.length
  let counted = 0
  let won = 0
  for (const weights of groups) {
    let all = 0
    let present = 0
    for (const [name, weight] of weights) {
      all += weight
      if (voters.includes(name) && isIn(name)) present += weight
    }
    if (all === 0) continue
    counted++
    if (2 * present > all) won++
  }
  return 2 * won > counted
}

/** The new membership, if the transaction is a reconfiguration. */
export function reconfigurationIn({ body }: Txn): Electorate | undefined {
  if (body.type !== OpCode.reconfig || body.data === null) return undefined
  return electorateOf(utf8Decode(body.data, 0, body.data.length))
}
