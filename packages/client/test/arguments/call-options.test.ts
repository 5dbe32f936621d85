/** The calls of an untyped program. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { creatorAcl, ZooKeeper } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'

/** A client without its types. */
type Untyped = Record<keyof ZooKeeper, Function>

function listener(): void {}

function open(options: object = {}) {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a', options, world) as unknown as Untyped
  const warnings = () => world.warnings.map(({ message }) => message)
  return { zk, warnings, [Symbol.asyncDispose]: () => zk.close({ deadlineMs: 0 }) }
}

/** For a call that is not answered before the client closes. */
function unanswered(call: Promise<unknown>): void {
  call.catch((error) => assert.equal(error.code, 'Closed'))
}

describe('a call is refused before it connects if it has', () => {
  const cases: Record<string, [call: (zk: Untyped) => unknown, message: RegExp]> = {
    'an ACL in place of the options': [(zk) => zk.create('/a', '', creatorAcl), /as \{ acl \}/],
    'such an ACL in a transaction': [
      (zk) => zk.transaction().create('/a', '', creatorAcl),
      /\{ acl \}/,
    ],
    'a watcher in place of the options': [(zk) => zk.get('/a', listener), /as \{ watch \}/],
    'true in place of the options': [(zk) => zk.exists('/a', true), /must be an object/],
    'a callback': [(zk) => zk.set('/a', '', listener), /takes no callback/],
    'a listener for a stream': [(zk) => zk.watch('/a', listener), /takes no callback/],
    'a flag that is text': [
      (zk) => zk.delete('/a', { recursive: 'false' }),
      /recursive must be true/,
    ],
    'an unknown read level': [(zk) => zk.get('/a', { read: 'strong' }), /'local', 'linearizable'/],
    'a wrong option for the node that update creates': [
      (zk) => zk.update('/a', String, { create: { ephemeral: 'no' } }),
      /ephemeral must be true or false/,
    ],
    'a listener that is not a function': [(zk) => zk.on('state'), /must be a function/],
  }
  for (const [name, [call, message]] of Object.entries(cases))
    it(name, async () => {
      await using client = open()
      await assert.rejects(async () => call(client.zk), { code: 'BadArguments', message })
      assert.equal(client.zk.state, 'idle')
    })
})

describe('one warning gives the right name for', () => {
  const cases: Record<string, [use: (zk: Untyped) => unknown, message: RegExp]> = {
    sequence: [(zk) => unanswered(zk.create('/a', '', { sequence: true })), /Use "sequential"/],
    timeout: [(zk) => unanswered(zk.get('/a', { timeout: 5 })), /of get .* Use "deadlineMs"/],
    'a typing error': [(zk) => unanswered(zk.create('/a', '', { ephemral: true })), /"ephemeral"/],
    'an option of another call': [
      (zk) => unanswered(zk.set('/a', '', { acl: creatorAcl })),
      /"acl" of set .* The options are version, /,
    ],
    'an option that a view cannot set': [(zk) => zk.chroot('/a', { readOnly: true }), /of chroot/],
    'an index from Array.map': [
      (zk) => unanswered(zk.get('/a', 1)),
      /of get is a number, and has no effect\. The options are /,
    ],
    "the Java client's watch argument": [(zk) => unanswered(zk.children('/a', false)), /a boolean/],
    'the event connected': [(zk) => zk.on('connected', () => {}), /Use "state"/],
    'another event': [(zk) => zk.on('error', () => {}), /The events are change, state/],
  }
  for (const [name, [use, message]] of Object.entries(cases))
    it(name, async () => {
      await using client = open()
      use(client.zk)
      use(client.zk)
      assert.equal(client.warnings().length, 1)
      assert.match(client.warnings()[0], message)
    })

  for (const [options, message] of [
    [{ ssl: { passphrase: 'secret' } }, /Use "tls"\. .* unencrypted/],
    [{ sessionTimeout: 5_000 }, /Use "timeout"/],
    [{ chroot: '/app' }, /Append the path to the connect string/],
  ] as const)
    it(`the client's option ${Object.keys(options)[0]}`, async () => {
      await using client = open(options)
      assert.equal(client.warnings().length, 1)
      assert.match(client.warnings()[0], message)
      assert.doesNotMatch(client.warnings()[0], /secret/)
    })
})

it('gives advice on a name that follows names without advice', async () => {
  await using client = open({ host: 'a', database: 'b', ssl: true })
  assert.deepEqual(
    client.warnings().map((one) => /"(\w+)"/.exec(one)![1]),
    ['host', 'ssl'],
  )
})

it('accepts undefined and null options and a version in place of the options, without a warning', async () => {
  await using client = open({ readOnly: null, onExpired: null, ssl: undefined })
  const { zk } = client
  unanswered(zk.create('/a', '', { ephemeral: null, ttl: undefined, other: undefined }))
  unanswered(zk.set('/a', '', 3))
  unanswered(zk.delete('/a', 3))
  unanswered(zk.transaction().set('/a', '', 3).delete('/a', -1).commit())
  assert.equal(zk.state, 'connecting')
  assert.deepEqual(client.warnings(), [])
})

it('closes when it is used as a signal handler', async () => {
  const { zk } = open()
  await zk.close('SIGTERM')
  assert.equal(zk.state, 'closed')
})

it('limits the warnings about data that is passed as options, and escapes its names', async () => {
  await using client = open()
  const data = Array.from({ length: 1_000 }, (_, i) => [`\n${i}${'x'.repeat(1_000)}`, i])
  unanswered(client.zk.get('/a', Object.fromEntries(data)))
  assert.equal(client.warnings().length, 1)
  assert.ok(client.warnings().every((one) => one.length < 300 && !one.includes('\n')))
})
