/**
 * Checks the double barrier and the gate (a simple barrier).
 *
 * 1. A worker enters only after the required number of members were present at the same time.
 * 2. A worker leaves only after all members that were present at the opening have gone.
 * 3. A worker passes the gate only if it was open at some time during the wait.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnChronicle } from '@quorate/simulator/history/txn-chronicle'
import { membersPerBarrier, paths, roundPath } from '../events.ts'
import type { Findings, CheckInput } from './check-input.ts'

/** The lifetime of a node, in zxids. */
interface Stay {
  readonly name: string
  readonly from: number
  to: number
}

export function judgeBarriers({ chronicle, workerEntries }: CheckInput): Findings {
  const stays = staysBelow(chronicle, '/barriers/')
  const problems: string[] = []
  let entered = 0
  let left = 0
  let passed = 0
  for (const { by, event } of workerEntries) {
    if (event.type === 'entered') {
      entered++
      const most = mostAtOnce(membersOf(stays, event.round), event.zxid)
      if (most < membersPerBarrier)
        problems.push(
          `${by} has entered round ${event.round} when no more than ${most} had been there`,
        )
    } else if (event.type === 'left') {
      left++
      const late = membersOf(stays, event.round).find(
        ({ from, to }) => from <= openedAt(stays, event.round) && to > event.zxid,
      )
      if (late !== undefined)
        problems.push(`${by} has left round ${event.round} while ${late.name} was there`)
    } else if (event.type === 'passed') {
      passed++
      const stood = (stays.get(paths.gate) ?? []).some(
        ({ from, to }) => from <= event.from && to > event.zxid,
      )
      if (stood) problems.push(`${by} has passed the gate, which stood all the time`)
    }
  }
  return {
    problems: problems.slice(0, 10),
    figures: [
      ['barriers entered', entered],
      ['barriers left', left],
      ['gates passed', passed],
    ],
  }
}

function membersOf(stays: ReadonlyMap<string, readonly Stay[]>, round: number): readonly Stay[] {
  const below = `${roundPath(round)}/`
  return [...stays].flatMap(([path, all]) =>
    path.startsWith(below) && path !== `${below}ready` ? all : [],
  )
}

function openedAt(stays: ReadonlyMap<string, readonly Stay[]>, round: number): number {
  return stays.get(`${roundPath(round)}/ready`)?.[0]?.from ?? Infinity
}

/** The largest number of nodes that existed at the same time, up to a transaction. */
function mostAtOnce(stays: readonly Stay[], upTo: number): number {
  const counts = stays
    .filter(({ from }) => from <= upTo)
    .map(({ from: at }) => stays.filter(({ from, to }) => from <= at && to > at).length)
  return Math.max(0, ...counts)
}

function staysBelow(chronicle: TxnChronicle, root: string): ReadonlyMap<string, readonly Stay[]> {
  const stays = new Map<string, Stay[]>()
  for (const { txn, zxid } of chronicle.committed) {
    for (const [path, isThere] of changesOf(txn.body)) {
      if (!path.startsWith(root)) continue
      const all = stays.get(path) ?? []
      stays.set(path, all)
      if (isThere) all.push({ name: path, from: zxid, to: Infinity })
      else all.at(-1)!.to = zxid
    }
  }
  return stays
}

/** Paths that are there from now on, or are not. */
function changesOf(
  body: TxnChronicle['committed'][number]['txn']['body'],
): readonly (readonly [path: string, isThere: boolean])[] {
  switch (body.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return [[body.path, true]]
    case OpCode.delete:
    case OpCode.deleteContainer:
      return [[body.path, false]]
    case OpCode.closeSession:
      return (body.paths2Delete ?? []).map((path) => [path, false] as const)
    case OpCode.multi:
      return body.txns.some(({ type }) => type === OpCode.error)
        ? []
        : body.txns.flatMap((each) => changesOf(each))
    default:
      return []
  }
}
