import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encode } from '@quorate/protocol/jute/codec'
import { type Txn, txn as txnCodec } from '@quorate/protocol/txn/txn-records'
import { Tree } from '@quorate/tree/tree'
import { RecoveredState } from '../../../src/checkers/consensus/recovered-state.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { type TreeView, viewTree } from '../../../src/history/tree-view.ts'
import {
  applied,
  createBody,
  createSessionBody,
  judged,
  setBody,
  type Subject,
  txnOf,
} from '../wrong-chronicle.ts'

const recoveredState: Subject = (_chronicle, committed) => new RecoveredState(committed)

const chronicle: readonly Txn[] = [
  txnOf(1, createSessionBody, 0),
  txnOf(2, createBody('/x')),
  txnOf(3, setBody('/x', 1)),
]

function viewOf(txns: readonly Txn[]): TreeView {
  const tree = new Tree({ extendedTypesEnabled: true })
  tree.createSystemNodes()
  for (const txn of txns) {
    const bytes = encode(txnCodec, txn)
    tree.apply(bytes, 0, bytes.length)
  }
  return viewTree(tree)
}

function verdictOf(view: TreeView): string | undefined {
  const end: Observation = { type: 'recovered', server: 'server1', view }
  return judged(recoveredState, [...chronicle.map((txn) => applied(txn)), end])
}

test('recovered-state: what the history makes of an empty tree is right', () => {
  assert.equal(verdictOf(viewOf(chronicle)), undefined)
})

test('recovered-state: an older state is judged by its digest', () => {
  const older = viewOf(chronicle.slice(0, 2))
  assert.equal(verdictOf(older), undefined)
  assert.match(verdictOf({ ...older, digest: '1:2' })!, /wrong tree at 2: its digest is 1:2/)
})

const told = (digest: string): Observation => ({
  type: 'digest',
  server: 'server2',
  zxid: 3,
  digest,
})

test('recovered-state: a state that is not yet committed is judged once it is', () => {
  const [first, second, third] = chronicle.map((txn) => applied(txn))
  const { digest } = viewOf(chronicle)
  assert.equal(judged(recoveredState, [first, second, told(digest), third]), undefined)
  assert.match(
    judged(recoveredState, [first, second, told('1:2'), third])!,
    /server2 has a wrong tree at 3/,
  )
  assert.match(
    judged(recoveredState, [first, second, told('1:2'), told(digest)])!,
    /expected 1:2/,
    'two servers that differ',
  )
})

test('recovered-state: in the end every server that serves has the whole history', () => {
  const settled = (view: TreeView, isServing = true): Observation[] => [
    ...chronicle.map((txn) => applied(txn)),
    { type: 'settled', server: 'server2', isServing, view },
  ]
  const older = viewOf(chronicle.slice(0, 2))
  assert.equal(judged(recoveredState, settled(viewOf(chronicle))), undefined)
  assert.match(judged(recoveredState, settled(older))!, /server2 ends with 2/)
  assert.equal(judged(recoveredState, settled(older, false)), undefined)
})

test('recovered-state: every field of every node is right, and no node is missing or too many', () => {
  const view = viewOf(chronicle)
  const changed = new Map(view.nodes).set('/x', { ...view.nodes.get('/x')!, version: 2 })
  assert.match(verdictOf({ ...view, nodes: changed })!, /version of \/x is 2; expected 1/)
  const fewer = new Map([...view.nodes].slice(0, 1))
  assert.match(verdictOf({ ...view, nodes: fewer })!, /\/x is missing/)
  const more = new Map(view.nodes).set('/y', view.nodes.get('/x')!)
  assert.match(verdictOf({ ...view, nodes: more })!, /\/y is present/)
})

test('recovered-state: sessions and the digest are right', () => {
  const view = viewOf(chronicle)
  assert.match(verdictOf({ ...view, timeoutMsBySession: new Map() })!, /session 256/)
  assert.match(verdictOf({ ...view, digest: '1:2' })!, /its digest is 1:2/)
})

test('recovered-state: a transaction whose digest is not the tree’s is told', () => {
  const wrong = { ...txnOf(1, createBody('/x')), digest: { version: 2, treeDigest: 5n } }
  assert.match(judged(recoveredState, [applied(wrong)])!, /digest of transaction 1/)
})
