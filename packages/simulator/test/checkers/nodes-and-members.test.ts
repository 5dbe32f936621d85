import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { Memberships } from '../../src/checkers/consensus/memberships.ts'
import { NodeRemovals } from '../../src/checkers/node-removals.ts'
import { QuotaLimits } from '../../src/checkers/quota-limits.ts'
import type { Observation } from '../../src/history/observation.ts'
import { countLimit, quotaRoot } from '../../src/workload/quotas.ts'
import {
  applied,
  connected,
  createBody,
  judged,
  proposed,
  replied,
  type Subject,
  txnOf,
} from './wrong-chronicle.ts'

/** One transaction after another, each a second after the one before. */
function txns(...bodies: readonly TxnBody[]): Observation[] {
  return bodies.map((body, at) => {
    const txn = txnOf(at + 1, body)
    return applied({ ...txn, header: { ...txn.header, time: 1_000 * at } })
  })
}

const nodeRemovals: Subject = (_chronicle, committed) => new NodeRemovals(committed)
const data = new Uint8Array(0)
const node = { data, acl: openAcl, parentCVersion: 1 }
const container: TxnBody = { type: OpCode.createContainer, path: '/c', ...node }
const shortLived: TxnBody = { type: OpCode.createTTL, path: '/t', ttl: 1_500, ...node }
const removes = (path: string): TxnBody => ({ type: OpCode.deleteContainer, path })
const remove = (path: string): TxnBody => ({ type: OpCode.delete, path })

test('node-removals: a container goes when its last child is gone, and not before it had one', () => {
  const used = [container, createBody('/c/x'), remove('/c/x')]
  assert.equal(judged(nodeRemovals, txns(...used, removes('/c'))), undefined)
  assert.match(judged(nodeRemovals, txns(container, removes('/c')))!, /never had children/)
  assert.match(judged(nodeRemovals, txns(...used.slice(0, 2), removes('/c')))!, /1 children/)
  assert.match(judged(nodeRemovals, txns(...used, removes('/d')))!, /does not exist/)
})

test('node-removals: a node with a time to live goes when it is over', () => {
  assert.match(
    judged(nodeRemovals, txns(shortLived, removes('/t')))!,
    /1000 ms old and has a TTL of 1500/,
  )
  const later = txns(shortLived, createBody('/x'), removes('/t'))
  assert.equal(judged(nodeRemovals, later), undefined)
  assert.match(
    judged(nodeRemovals, txns(createBody('/x'), removes('/x')))!,
    /neither a container nor a TTL node/,
  )
})

const quotaLimits: Subject = (chronicle) => new QuotaLimits(chronicle)
const limits = createBody(`/zookeeper/quota${quotaRoot}/zookeeper_limits`)
const nodes = (count: number): TxnBody[] =>
  Array.from({ length: count }, (_, at) => createBody(`${quotaRoot}/n${at}`))
const refused: TxnBody = { type: OpCode.error, err: ErrorCode.QuotaExceeded }

test('quota-limits: nothing grows beyond what is allowed, once anything was refused', () => {
  const start = [limits, createBody(quotaRoot), refused]
  assert.equal(judged(quotaLimits, txns(...start, ...nodes(countLimit - 1))), undefined)
  assert.match(
    judged(quotaLimits, txns(...start, ...nodes(countLimit)))!,
    /grows \/limited to 9 nodes; the limit is 8/,
  )
  assert.equal(judged(quotaLimits, txns(limits, ...nodes(countLimit + 5))), undefined, 'no limits')
})

test('quota-limits: what is shown is what is there', () => {
  const read = {
    type: 'getData',
    path: `/zookeeper/quota${quotaRoot}/zookeeper_stats`,
    watch: false,
  } as const
  const chronicle = txns(limits, createBody(quotaRoot), ...nodes(2))
  const shows = (zxid: number, text: string): string | undefined =>
    judged(quotaLimits, [...chronicle, replied(1, zxid, read, { answer: { data: text } })])
  assert.equal(shows(4, 'count=3,bytes=0'), undefined)
  assert.match(shows(3, 'count=3,bytes=0')!, /expected count=2,bytes=0/)
  const readOnly = { ...connected(), isReadOnly: true } as Observation
  const uncommitted = replied(1, 5, read, { answer: { data: 'count=4,bytes=0' } })
  assert.equal(judged(quotaLimits, [readOnly, ...chronicle, uncommitted]), undefined)
})

const memberships: Subject = (chronicle) => new Memberships(chronicle)
const judge = (...chronicle: Observation[]): string | undefined => judged(memberships, chronicle)

const has = (server: string, version: number, members: string): Observation => ({
  type: 'membershipChanged',
  server,
  text: `${members}\nversion=${version.toString(16)}`,
})
const epoch = 0x1_0000_0000
const leads = (server: string, epochNumber: number, lastZxid: number): Observation => ({
  type: 'termStarted',
  server,
  role: 'leading',
  epoch: epochNumber,
  lastZxid,
})
const restart = (server: string): Observation => leads(server, 2, epoch + 1)
const lines = (...voters: number[]): string =>
  voters.map((id) => `server.${id}=h${id}:1:2:participant`).join('\n')
const on = <O extends Observation>(server: string, observation: O): O => ({
  ...observation,
  server,
})

/** A leader of servers 1 to 3 makes these the voters by its first transaction. */
function reconfigures(...voters: number[]): readonly Observation[] {
  const text = utf8Encode(`${lines(...voters)}\nversion=${(epoch + 1).toString(16)}`)
  const body = {
    type: OpCode.reconfig,
    path: '/zookeeper/config',
    data: text,
    version: -1,
  } as const
  const txn = txnOf(epoch + 1, body, 1)
  return [
    has('server1', 0, lines(1, 2, 3)),
    leads('server1', 1, 0),
    on('server1', proposed(txn)),
    on('server1', applied(txn)),
  ]
}

test('memberships: a version is one membership, and no server goes back', () => {
  const second = epoch + epoch
  assert.equal(judge(has('a', 0, 'x'), has('b', 0, 'y'), has('a', epoch, 'z')), undefined)
  assert.match(
    judge(has('a', epoch, 'x'), has('b', epoch, 'y'))!,
    /b disagrees with a about membership 1000/,
  )
  assert.match(judge(has('a', second, 'x'), has('a', epoch, 'y'))!, /a goes back from membership 2/)
  const crash: Observation = {
    type: 'serverEnded',
    server: 'a',
    losesPower: true,
    losesDisk: false,
  }
  assert.equal(judge(has('a', second, 'x'), crash, has('a', epoch, 'y')), undefined)
})

test('memberships: one that comes into force is that of a committed transaction', () => {
  assert.match(judge(has('a', epoch + 1, 'x'))!, /a has activated membership 1:1, which is not/)
  const committed = [...reconfigures(1, 2), has('server2', epoch + 1, 'x')]
  assert.equal(judge(...committed), undefined)
})

test('memberships: only voters lead, and none leads on without its vote', () => {
  assert.equal(judge(...reconfigures(1, 2), restart('server2')), undefined)
  assert.match(
    judge(...reconfigures(1, 2), restart('server3'))!,
    /server3 leads epoch 2 but is not a voter in membership 1:1/,
  )
  const more = [createBody('/a')].map((body) => txnOf(epoch + 2, body, 2))
  const goesOn = more.flatMap((txn) => [on('server1', proposed(txn)), on('server1', applied(txn))])
  assert.equal(judge(...reconfigures(1, 2), ...goesOn), undefined)
  assert.match(
    judge(...reconfigures(2, 3), ...goesOn)!,
    /server1 delivers 1:2 as leader after losing its vote/,
  )
})

test('memberships: a server that has only logged its removal may be elected, but delivers nothing more', () => {
  const unaware = [...reconfigures(1, 2), has('server3', epoch, lines(1, 2, 3))]
  assert.equal(judge(...unaware, restart('server3')), undefined)
  assert.match(judge(...unaware, leads('server3', 2, 0))!, /not a voter/)
  const txn = txnOf(2 * epoch + 1, createBody('/a'), 2)
  const goesOn = [on('server3', proposed(txn)), on('server3', applied(txn))]
  assert.match(judge(...unaware, restart('server3'), ...goesOn)!, /after losing its vote/)
})

test('memberships: a leader that starts after its successor is judged by the memberships of its time', () => {
  const inherited = reconfigures(1, 2).slice(0, -1)
  const logged = ['server2', 'server3'].map((server) => on(server, inherited.at(-1)!))
  const chronicle = [...inherited, ...logged, leads('server2', 3, epoch + 1)]
  assert.match(judge(...chronicle, leads('server3', 4, epoch + 1))!, /not a voter/)
  assert.equal(judge(...chronicle, leads('server3', 2, epoch + 1)), undefined)
})
