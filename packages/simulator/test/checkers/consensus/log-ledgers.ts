/** Short ledgers of Raft and Paxos servers, for the tests of their checkers. Servers are given by ID. */
import type { HardState } from '@quorate/consensus/engine/hard-state'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { type Checker, isRead } from '../../../src/checkers/checker.ts'
import { TotalOrder } from '../../../src/checkers/consensus/total-order.ts'
import type { Loaded, Observation } from '../../../src/history/observation.ts'
import { TxnChronicle } from '../../../src/history/txn-chronicle.ts'
import { applied, proposed, recovered, setBody, txnOf } from '../wrong-chronicle.ts'

export type Steps = readonly (Observation | readonly Observation[])[]

export const zxidOf = (epoch: number, counter: number): Zxid => epoch * 2 ** 32 + counter

export const write = (epoch: number, counter: number): Txn =>
  txnOf(zxidOf(epoch, counter), setBody('/x', counter), counter)

export const noOp = (epoch: number): Txn =>
  txnOf(zxidOf(epoch, 1), { type: OpCode.error, err: 0 }, 0, 0n as SessionId)

function configuration(version: Zxid, voters: readonly number[]): string {
  const lines = voters.map((id) => `server.${id}=server${id}:2888:3888:participant`)
  return [...lines, `version=${version.toString(16)}`].join('\n')
}

export function reconfiguration(zxid: Zxid, voters: readonly number[]): Txn {
  const data = utf8Encode(configuration(zxid, voters))
  return txnOf(zxid, { type: OpCode.reconfig, path: '/zookeeper/config', data, version: -1 }, 1)
}

export function loads(id: number, zxid: Zxid, cause: Loaded['cause'] = 'recovered'): Observation {
  return { type: 'loaded', server: `server${id}`, cause, view: recovered(zxid).view }
}

export function appends(id: number, ...txns: readonly Txn[]): readonly Observation[] {
  return txns.map((txn) => ({ ...proposed(txn), server: `server${id}` }))
}

/** Appends the transactions and makes them durable. */
export function logs(id: number, ...txns: readonly Txn[]): readonly Observation[] {
  const { zxid } = txns.at(-1)!.header
  return [...appends(id, ...txns), { type: 'synced', server: `server${id}`, zxid }]
}

export function applies(id: number, ...txns: readonly Txn[]): readonly Observation[] {
  return txns.map((txn) => ({ ...applied(txn), server: `server${id}` }))
}

export function leads(id: number, epoch: number, lastZxid: Zxid): Observation {
  return { type: 'termStarted', server: `server${id}`, role: 'leading', epoch, lastZxid }
}

export function stores(id: number, fields: Partial<HardState>): Observation {
  const state: HardState = {
    engine: 'raft',
    clusterId: 'a'.repeat(16),
    standing: 'member',
    epoch: 0,
    votedFor: -1,
    acceptedEpoch: 0,
    ...fields,
  }
  return { type: 'hardStateOnDisk', server: `server${id}`, state }
}

export function ends(id: number, losesDisk = false): Observation {
  return { type: 'serverEnded', server: `server${id}`, losesPower: true, losesDisk }
}

/** Three voters and a spare server start with empty disks. */
const start: readonly Observation[] = [1, 2, 3, 4].flatMap((id) => [
  { type: 'membershipChanged', server: `server${id}`, text: configuration(0, [1, 2, 3]) },
  loads(id, 0),
])

/** The first violation that total-order or the given checker reports; empty if there is none. */
export function judge(
  consensus: 'raft' | 'paxos',
  create: ((chronicle: TxnChronicle) => Checker) | undefined,
  steps: Steps,
): string {
  const chronicle = new TxnChronicle()
  const checkers: Checker[] = [new TotalOrder(chronicle, consensus)]
  if (create !== undefined) checkers.push(create(chronicle))
  for (const observation of [...start, ...steps.flat()])
    for (const checker of checkers) {
      const problem = isRead(checker, observation) ? checker.observe(observation, 0) : undefined
      if (problem !== undefined) return problem
    }
  return ''
}
