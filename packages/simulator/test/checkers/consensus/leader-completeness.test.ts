import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LeaderCompleteness } from '../../../src/checkers/consensus/leader-completeness.ts'
import {
  applies,
  ends,
  judge,
  leads,
  loads,
  logs,
  noOp,
  type Steps,
  stores,
  write,
  zxidOf,
} from './log-ledgers.ts'

const check = (consensus: 'raft' | 'paxos', ...steps: Steps): string =>
  judge(consensus, (chronicle) => new LeaderCompleteness(chronicle), steps)

const accepts = (id: number): Steps[number] => stores(id, { epoch: 4, acceptedEpoch: 4 })

/** Figure 8 of the Raft paper: an entry of term 2 reaches a quorum while server3 holds one of term 3. */
const figure8 = [
  ...logs(1, write(2, 1)),
  ...logs(3, write(3, 1)),
  ...logs(2, write(2, 1)),
  ...applies(1, write(2, 1)),
]

test('an old entry on a quorum is not safe until an entry of the current term follows it', () => {
  assert.match(
    check('raft', figure8, leads(1, 4, zxidOf(2, 1))),
    /server1, server2, server3 could elect the log of server3, which ends at 3:1 and lacks the committed 2:1/,
  )
  const noOps = [...logs(1, noOp(4)), ...logs(2, noOp(4)), ...applies(1, noOp(4))]
  assert.equal(check('raft', figure8, noOps, leads(1, 4, zxidOf(4, 1))), '')
})

test('in Paxos the accepted ballot outranks the last zxid', () => {
  const chosen = [figure8, accepts(1), accepts(2), leads(1, 4, zxidOf(2, 1))]
  assert.equal(check('paxos', ...chosen), '')
  assert.match(check('paxos', ...chosen, accepts(3)), /could elect the log of server3/)
})

test('a server that lost its disk takes part again once it has been synchronised', () => {
  const committed = [logs(1, write(1, 1)), logs(2, write(1, 1)), applies(1, write(1, 1))]
  const wiped = [...committed, leads(1, 2, zxidOf(1, 1)), ends(2, true), loads(2, 0)]
  assert.equal(check('paxos', ...wiped), '')
  assert.match(check('paxos', ...wiped, leads(2, 1, 0)), /server2, server3 could elect/)
  const joining = [...wiped, stores(2, { standing: 'joining' }), leads(2, 1, 0)]
  assert.equal(check('paxos', ...joining), '')
  assert.match(check('paxos', ...joining, stores(2, { standing: 'member' })), /could elect/)
})
