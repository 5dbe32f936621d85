import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Capability, moveNotice } from '@quorate/protocol/client/connect-records'
import { Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { MemberWorld } from '../member/member-world.ts'

test('a held connection is not idle, and gets its move notice when it resumes', () => {
  const world = new MemberWorld(3, {})
  const leader = world.establish()
  const [one, two] = world.machines.filter((it) => it !== leader)
  assert.equal(one.connectedClient().connection.canMove, false)
  const client = one.connectedClient({ capabilities: Capability.moves })
  const { connection } = client
  assert.deepEqual([connection.canMove, connection.isIdle], [true, true])

  leader.crash()
  two.crash()
  world.run(50)
  connection.askToMove({ isFinal: false })
  assert.deepEqual([client.takeReplies(), connection.isIdle], [[], false])

  two.start()
  world.establish()
  world.run(50)
  const [{ xid, body }] = client.takeReplies()
  assert.deepEqual([xid, decode(moveNotice, body)], [Xid.move, { isFinal: false }])
  assert.equal(connection.isIdle, true)
})
