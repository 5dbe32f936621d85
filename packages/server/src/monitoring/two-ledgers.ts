/**
 * The two ledgers of a replica that stays out because other members lack its commits (ADR 95): their fields in `srvr`, and their
 * description. A value that is not known is omitted.
 *
 *     fields = [" zxid=0x" hex] [" since=" ms] [" nodes=" count] " others=" id {"," id} [" otherZxid=0x" hex] [" otherSince=" ms]
 */
import type { LedgerSummary } from '@quorate/consensus/engine/engine'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'

export interface LedgerSide extends LedgerSummary {
  readonly nodeCount?: number | undefined
}

export interface TwoLedgers {
  /** That of the replica which stays out. */
  readonly own: LedgerSide
  readonly other: LedgerSide
}

const fieldsPattern =
  /^(?: zxid=0x([\da-f]{1,14}))?(?: since=(\d{1,15}))?(?: nodes=(\d{1,15}))? others=(\d{1,16}(?:,\d{1,16}){0,1023})(?: otherZxid=0x([\da-f]{1,14}))?(?: otherSince=(\d{1,15}))?$/
/** The year 9999. A peer's clock may be wrong, and a later time has no ISO 8601 form. */
const timeMsMax = 253_402_300_799_999

/** Undefined unless the replica stays out. */
export function ledgersOf(replica: ServerReplica): TwoLedgers | undefined {
  const conflict = replica.engineStatus()?.conflict
  if (conflict === undefined) return undefined
  const nodeCount = replica.damage === undefined ? replica.tree.znodes.count : undefined
  return { own: { ...conflict.own, nodeCount }, other: conflict.other }
}

export function ledgerFields({ own, other }: TwoLedgers): string {
  const values = {
    zxid: zxidText(own.lastZxid),
    since: validTime(own.sinceMs),
    nodes: own.nodeCount,
    others: other.serverIds.join(),
    otherZxid: zxidText(other.lastZxid),
    otherSince: validTime(other.sinceMs),
  }
  return Object.entries(values)
    .map(([name, value]) => (value === undefined ? '' : ` ${name}=${value}`))
    .join('')
}

/** Undefined if the text is malformed. */
export function parseLedgerFields(serverId: number, text: string): TwoLedgers | undefined {
  const [, zxid, since, nodes, others, otherZxid, otherSince] = fieldsPattern.exec(text) ?? []
  if (others === undefined) return undefined
  return {
    own: {
      serverIds: [serverId],
      lastZxid: numberOf(zxid, 16),
      sinceMs: numberOf(since),
      nodeCount: numberOf(nodes),
    },
    other: {
      serverIds: others.split(',').map(Number),
      lastZxid: numberOf(otherZxid, 16),
      sinceMs: numberOf(otherSince),
    },
  }
}

/** One side as JSON, with null for what is not known. */
export interface LedgerReport {
  readonly serverIds: number[]
  readonly lastZxid: string | null
  readonly since: string | null
  readonly nodeCount: number | null
}

export function ledgerReportOf(side: LedgerSide): LedgerReport {
  const sinceMs = validTime(side.sinceMs)
  return {
    serverIds: [...side.serverIds],
    lastZxid: zxidText(side.lastZxid) ?? null,
    since: sinceMs === undefined ? null : new Date(sinceMs).toISOString(),
    nodeCount: side.nodeCount ?? null,
  }
}

/** One sentence for each side. */
export function describeLedgers({ own, other }: TwoLedgers): string[] {
  return [own, other].map((side) => {
    const { lastZxid, since, nodeCount } = ledgerReportOf(side)
    const facts = [
      `last zxid ${lastZxid ?? 'unknown'}`,
      ...(since === null ? [] : [`since ${since}`]),
      ...(nodeCount === null ? [] : [`${nodeCount} nodes`]),
    ]
    return `History of ${serversOf(side)}: ${facts.join(', ')}.`
  })
}

/** One sentence for each ledger that an operator can keep. */
export function describeChoices({ own, other }: TwoLedgers): string[] {
  return [describeChoice(own, other), describeChoice(other, own)]
}

function describeChoice(kept: LedgerSide, discarded: LedgerSide): string {
  const where = discarded.serverIds.length === 1 ? 'it' : 'each'
  const which = discarded.serverIds.length === 1 ? 'it' : 'them'
  return `To keep the history of ${serversOf(kept)}, stop ${serversOf(discarded)}, then run "quorate accept-loss ZOO.CFG --discard" on ${where}, and start ${which}.`
}

function serversOf({ serverIds }: LedgerSide): string {
  if (serverIds.length === 1) return `server ${serverIds[0]}`
  return `servers ${serverIds.slice(0, -1).join(', ')} and ${serverIds.at(-1)}`
}

function zxidText(zxid: Zxid | undefined): string | undefined {
  return zxid === undefined ? undefined : `0x${formatZxid(zxid)}`
}

function validTime(timeMs: number | undefined): number | undefined {
  return timeMs !== undefined && timeMs > 0 && timeMs <= timeMsMax ? timeMs : undefined
}

function numberOf(text: string | undefined, radix = 10): number | undefined {
  return text === undefined ? undefined : Number.parseInt(text, radix)
}
