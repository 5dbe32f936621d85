import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '../../src/node/index.ts'

it('a password from a variable that is not set is refused by its name', () => {
  const sasl = { username: 'bob', password: undefined as unknown as string }
  assert.throws(() => new ZooKeeper('localhost:2181', { sasl }), {
    code: 'BadArguments',
    message: /sasl\.password .* is undefined/,
  })
})

it('refuses tls: false, which does not turn TLS off', () => {
  for (const tls of [false, null, 'false'])
    assert.throws(() => new ZooKeeper('a', { tls: tls as never }), {
      code: 'BadArguments',
      message: /tls must be an object.* left out for a connection without TLS/,
    })
})

it('warns once of an unknown option of the client or of tls', (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {})
  const options = { tls: { servrname: 'a' }, sessionTimeoutMs: 1 } as never
  for (const servers of ['a', 'b']) assert.equal(new ZooKeeper(servers, options).state, 'idle')
  assert.deepEqual(
    mock.calls.map(({ arguments: [message] }) => /Use .*/.exec(String(message))?.[0]),
    ['Use "timeout".', 'Use "servername".'],
  )
})
