import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HardStates } from '../../../src/checkers/consensus/hard-states.ts'
import {
  appends,
  applies,
  ends,
  judge,
  leads,
  logs,
  noOp,
  type Steps,
  stores,
  write,
  zxidOf,
} from './log-ledgers.ts'

const raft = (...steps: Steps): string => judge('raft', (it) => new HardStates(it, 'raft'), steps)
const paxos = (...steps: Steps): string =>
  judge('paxos', (it) => new HardStates(it, 'paxos'), steps)

test('a server votes once per epoch, also across a crash, unless it loses its disk', () => {
  const [first, second] = [1, 3].map((votedFor) => stores(2, { epoch: 4, votedFor }))
  assert.equal(raft(stores(2, { epoch: 4 }), first, stores(2, { epoch: 5, votedFor: 3 })), '')
  assert.match(raft(first, ends(2), second), /server2 changes its vote in epoch 4 from 1 to 3/)
  assert.match(raft(first, stores(2, { epoch: 4 })), /from 1 to -1/)
  assert.equal(raft(first, ends(2, true), second), '')
})

test('the epoch, the accepted ballot and the standing never go back', () => {
  const before = stores(1, { epoch: 4, acceptedEpoch: 3 })
  assert.match(paxos(before, stores(1, { epoch: 3, acceptedEpoch: 3 })), /epoch .* from 4 to 3/)
  assert.match(paxos(before, stores(1, { epoch: 4 })), /accepted ballot from 3 to 0/)
  assert.match(raft(stores(1, {}), stores(1, { standing: 'joining' })), /from member to joining/)
})

test('all members have one cluster ID, but a founder may still have another', () => {
  const clusterId = 'b'.repeat(16)
  assert.equal(raft(stores(1, {}), stores(2, { clusterId, standing: 'founding' })), '')
  assert.match(raft(stores(1, {}), stores(2, { clusterId })), /server2 is a member of cluster b/)
})

test('a leader appends only after a quorum has durably voted for it', () => {
  const own = stores(1, { epoch: 1, votedFor: 1 })
  assert.equal(raft(own, stores(2, { epoch: 1, votedFor: 1 }), appends(1, noOp(1))), '')
  assert.match(
    raft(own, stores(2, { epoch: 1, votedFor: 3 }), appends(1, noOp(1))),
    /server1 leads epoch 1 with durable votes only from server1 of server1, server2, server3/,
  )
})

test('a server serves only in an epoch that it has stored', () => {
  assert.match(raft(leads(1, 1, 0)), /server1 is leading in epoch 1 with epoch 0 on its disk/)
})

test('a ballot is stored as accepted after the adopted log, on a quorum', () => {
  const promised = { epoch: 2, votedFor: 1 }
  const accepted = { ...promised, acceptedEpoch: 2 }
  const prepared = [
    ...[1, 2].map((id) => stores(id, { epoch: 1, votedFor: 1 })),
    ...logs(1, write(1, 1)),
    ...applies(1, write(1, 1)),
    stores(1, accepted),
    stores(2, promised),
  ]
  const starts = leads(1, 2, zxidOf(1, 1))
  assert.equal(paxos(prepared, logs(2, write(1, 1)), stores(2, accepted), starts), '')
  assert.match(paxos(prepared, starts), /ballot 2, which is stored as accepted only by server1 of/)
  assert.match(
    paxos(prepared, stores(2, accepted), logs(2, write(1, 1)), starts),
    /server2 stored ballot 2 as accepted with its log durable up to 0; .* adopted 1:1/,
  )
  assert.match(
    paxos(prepared, logs(2, write(1, 1)), stores(2, accepted), starts, stores(3, accepted)),
    /server3 stored ballot 2 as accepted/,
  )
})
