/** Which disconnects the checker `group-isolation` accepts after an election. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { GroupIsolation } from '../../src/partitions/checkers/clients/group-isolation.ts'
import { CombinedChronicle } from '../../src/partitions/model/combined-chronicle.ts'
import { usPerMs } from '../../src/world.ts'

const session = 7n as SessionId
const loggedMs = 2_000
const excused = { timeoutMs: 500, group: 0, server: 'server1', delayMs: 1 }

/** A client of `server1` with this timeout is disconnected `delayMs` after a term of the group has started on `server`. */
function problemOf({ timeoutMs, group, server, delayMs }: typeof excused): string | undefined {
  const checker = new GroupIsolation(new CombinedChronicle())
  const moment = { client: 'script1', session, connection: 1 }
  const type = OpCode.createSession
  const header = { clientId: session, cxid: 0, zxid: 1, time: 0, type }
  checker.observeRootCommit({ header, body: { type, timeOut: loggedMs }, digest: undefined })
  checker.observe({ type: 'connected', ...moment, server: 'server1', timeoutMs }, 0)
  const term = { type: 'termStarted', server, role: 'following', epoch: 2, lastZxid: 1 } as const
  checker.observeReplica(group, term, 0)
  return checker.observe({ type: 'disconnected', ...moment }, delayMs * usPerMs)
}

test('a new term of the root group may disconnect a client whose timeout is not the logged one', () => {
  assert.equal(problemOf(excused), undefined)
})

const violations: Record<string, Partial<typeof excused>> = {
  'the client has the logged timeout': { timeoutMs: loggedMs },
  'the term is that of a data group': { group: 1 },
  'the term has started on another server': { server: 'server2' },
  'the term started long ago': { delayMs: 3_000 },
}

for (const [condition, facts] of Object.entries(violations))
  test(`a disconnect is a violation if ${condition}`, () => {
    assert.match(problemOf({ ...excused, ...facts }) ?? '', /script1 lost n1/)
  })

function problemDuringSync(sendsSnapshot: boolean): string | undefined {
  const checker = new GroupIsolation(new CombinedChronicle())
  const moment = { client: 'script1', session, connection: 1 }
  checker.observe({ type: 'invoked', ...moment, xid: 1, operation: { type: 'sync', path: '/' } }, 0)
  const plan = { server: 'server2', learner: 'server1', committedZxid: 1, sendsSnapshot }
  checker.observeReplica(0, { type: 'syncPlanned', ...plan }, 0)
  return checker.observe({ type: 'disconnected', ...moment }, usPerMs)
}

test('a replica that waits for a snapshot may disconnect its clients, unlike one that gets transactions', () => {
  assert.equal(problemDuringSync(true), undefined)
  assert.match(problemDuringSync(false) ?? '', /script1 lost n1/)
})
