import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { ZooKeeper, type ZooKeeperOptions } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'

const password = new Uint8Array(16)

/** Creates a client as an untyped caller would. */
function make(servers: unknown, options: unknown): ZooKeeper {
  return new ZooKeeper(servers as string, options as ZooKeeperOptions<'utf8'>, new FakeWorld())
}

describe('a client is not made with', () => {
  const refused: Readonly<Record<string, [options: unknown, message: RegExp]>> = {
    'a session id that is a number': [{ session: { id: 123, password } }, /session\.id .* bigint/],
    'a password of another length': [
      { session: { id: 1n, password: new Uint8Array(8) } },
      /16 bytes.* is 8 bytes/,
    ],
    'no session where one is to be': [{ session: null }, /session\.id/],
    'a timeout that is text': [{ timeout: '30000' }, /timeout .* of type string/],
    'a timeout of nothing': [{ timeout: Number('x') }, /timeout .* is NaN/],
    'a deadline without an end': [{ deadlineMs: Infinity }, /deadlineMs .* is Infinity/],
    'an empty default ACL': [{ defaultAcl: [] }, /defaultAcl must be a list/],
    'a default ACL that is text': [{ defaultAcl: ['auth::cdrwa'] }, /defaultAcl must be a list/],
    'an unknown policy for expiry': [
      { onExpired: 'reconnect' },
      /onExpired must be 'end', 'renew'/,
    ],
    'a flag that is text': [{ readOnly: 'false' }, /readOnly must be true or false/],
    'a callback in place of the options': [String, /options of ZooKeeper must be an object/],
    'no room for calls': [{ pendingMax: 0 }, /pendingMax .* is 0/],
  }
  for (const [name, [options, message]] of Object.entries(refused))
    it(name, () => {
      assert.throws(() => make('a', options), { code: 'BadArguments', message })
    })

  it('servers that are not named', () => {
    const message = /connect string .* is undefined/
    assert.throws(() => make(undefined, {}), { code: 'BadArguments', message })
  })
})

it('a view is not made with a deadline that is none', () => {
  const zk = new ZooKeeper('a', {}, new FakeWorld())
  assert.throws(() => zk.chroot('/v', { deadlineMs: -1 }), { code: 'BadArguments' })
})

it('what is thrown while a connection is opened ends the connection, and not the process', async () => {
  const world = new FakeWorld()
  const session = { id: 1n as SessionId, password: password.slice() }
  const zk = new ZooKeeper('a', { session, timeout: 3_000 }, world)
  // Bypasses the constructor's checks, as a bug in the client would.
  Object.assign(session, { id: 1 })
  const get = zk.get('/a')
  const refused = assert.rejects(get, { code: 'SessionExpired' })
  world.lastLink.connect()
  assert.equal(world.lastLink.isClosed, true)
  await world.advance(4_000)
  await refused
})
