/**
 * Checks TTL nodes, which their owners touch regularly.
 *
 * 1. No server deletes such a node while its owner is running and connected. ({@link NodeRemovals} checks that none is deleted before
 *    its TTL has passed.)
 * 2. After its owner is killed, the node is deleted within its TTL, plus the leader's check intervals for the child and its container,
 *    plus some slack. A new leader restarts that time.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnChronicle } from '@quorate/simulator/history/txn-chronicle'
import { paths, ttlMs } from '../events.ts'
import { ConnectedPeriods } from './connected-periods.ts'
import type { Findings, CheckInput, WorkerRecord } from './check-input.ts'

/** Allows for a briefly suspended leader and a busy machine. */
const slackMs = 6_000
const epochFactor = 0x1_0000_0000

/** A time without a leader, on the clock of transactions. */
interface Interregnum {
  readonly fromMs: number
  readonly toMs: number
}

export function judgeKeepers(input: CheckInput): Findings {
  const { chronicle, committed, workers, containerCheckMs, wallClockAheadMs } = input
  const problems: string[] = []
  const removals = removalsIn(chronicle)
  const interregna = interregnaOf(chronicle)
  let outlivedCount = 0
  for (const worker of workers) {
    const attendance = new ConnectedPeriods(worker)
    for (const { path, zxid, atMs } of removals) {
      if (path !== touchedPath(worker)) continue
      const toUs = usOf(atMs, wallClockAheadMs)
      if (!attendance.covers({ fromUs: toUs - ttlMs * 1_000, toUs })) continue
      const ageMs = atMs - committed.nodeAt(path, zxid - 1)!.mtime
      const leaderMs = atMs - (interregna.findLast(({ toMs }) => toMs <= atMs)?.toMs ?? -Infinity)
      problems.push(
        `${path} was taken away, though ${worker.name} was there to touch it: at ${Math.round(toUs)} µs in the journals, ${ageMs} ms after its last touch and ${leaderMs} ms after a change of leader`,
      )
    }
    if (worker.killedAtUs === undefined) continue
    outlivedCount++
    const killedAtMs = worker.killedAtUs / 1_000 + wallClockAheadMs
    const boundMs = ttlMs + 2 * containerCheckMs + slackMs
    const dueMs = dueAfter({ fromMs: killedAtMs, boundMs, interregna })
    const goneMs = goneAtMs(input, nodePath(worker))
    if (goneMs > dueMs)
      problems.push(
        `${nodePath(worker)} was there ${Math.round(goneMs - killedAtMs)} ms after ${worker.name} was killed`,
      )
  }
  return {
    problems,
    figures: [
      ['TTL nodes of killed workers gone', outlivedCount],
      ['TTL nodes taken away', removals.filter(({ path }) => isBelow(path, paths.ttl)).length],
    ],
  }
}

function nodePath({ name }: WorkerRecord): string {
  return `${paths.ttl}/${name}`
}

function touchedPath(worker: WorkerRecord): string {
  return `${nodePath(worker)}/touch`
}

function isBelow(path: string, parent: string): boolean {
  return path.startsWith(`${parent}/`) && path.endsWith('/touch')
}

function usOf(wallMs: number, wallClockAheadMs: number): number {
  return (wallMs - wallClockAheadMs) * 1_000
}

/** The nodes that the servers deleted by themselves. */
function removalsIn(
  chronicle: TxnChronicle,
): readonly { path: string; zxid: number; atMs: number }[] {
  return chronicle.committed.flatMap(({ zxid, txn: { header, body } }) =>
    body.type === OpCode.deleteContainer ? [{ path: body.path, zxid, atMs: header.time }] : [],
  )
}

/** Infinity if the node still exists. */
function goneAtMs({ committed, chronicle }: CheckInput, path: string): number {
  const last = committed.now.statesOf(path).at(-1)
  if (last === undefined) return -Infinity
  if (last.node !== undefined) return Infinity
  return chronicle.committed.find(({ zxid }) => zxid === last.zxid)!.txn.header.time
}

function interregnaOf(chronicle: TxnChronicle): readonly Interregnum[] {
  // The no-op with which a Raft term begins has no time.
  const committed = chronicle.committed.filter(({ txn }) => txn.header.time > 0)
  return committed.flatMap(({ zxid, txn }, i) => {
    const before = committed[i - 1]
    const isFirst =
      before !== undefined &&
      Math.floor(before.zxid / epochFactor) !== Math.floor(zxid / epochFactor)
    return isFirst ? [{ fromMs: before.txn.header.time, toMs: txn.header.time }] : []
  })
}

function dueAfter(options: {
  readonly fromMs: number
  readonly boundMs: number
  readonly interregna: readonly Interregnum[]
}): number {
  const { boundMs, interregna } = options
  let dueMs = options.fromMs + boundMs
  for (const { fromMs, toMs } of interregna)
    if (fromMs <= dueMs) dueMs = Math.max(dueMs, toMs + boundMs)
  return dueMs
}
