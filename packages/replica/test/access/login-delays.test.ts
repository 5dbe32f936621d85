import assert from 'node:assert/strict'
import { test } from 'node:test'
import { authPacket, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { accessAcl } from '../../src/access/access-rules.ts'
import { loginBurst, loginIntervalMs } from '../../src/access/login-throttle.ts'
import { authenticate, create, type TestClient, TestReplica } from '../replica-fixture.ts'

const { Ok, NoAuth } = ErrorCode
const errors = (client: TestClient) => client.takeReplies().map(({ err }) => err)

/** The local address has used up its burst for the administrator. Each login is followed by a read that needs the right password. */
function scene() {
  const audited: string[] = []
  const world = new TestReplica({
    superDigest: digestId('admin:right'),
    audit: (events) => audited.push(...events.map(({ operation }) => operation)),
  })
  create(world.connectedClient(), '/private', { acl: accessAcl })
  const login = (password: string, client = world.connectedClient()) => {
    const auth = utf8Encode(`admin:${password}`)
    client.send(OpCode.auth, authPacket, { type: 0, scheme: 'digest', auth })
    client.send(OpCode.getData, pathWatchRequest, { path: '/private', watch: false })
    return client
  }
  for (let i = 0; i < loginBurst; i++) assert.deepEqual(errors(login(`${i}`)), [Ok, NoAuth])
  const failureCount = () => audited.filter((it) => it === 'login').length - loginBurst
  return { world, login, failureCount }
}

test('parallel guesses get one verdict per interval, and a login after them outlasts its session timeout', () => {
  const { world, login, failureCount } = scene()
  const guessers = Array.from({ length: 100 }, (_, i) => login(`guess ${i}`))
  const right = login('right')
  for (const [i, guesser] of guessers.entries()) {
    world.runTimers(loginIntervalMs)
    world.advance(0)
    assert.deepEqual([errors(guesser), errors(right), failureCount()], [[Ok, NoAuth], [], i + 1])
  }
  world.runTimers(loginIntervalMs)
  assert.deepEqual([errors(right), right.isClosed], [[Ok, Ok], false])
})

test('a client that hangs up learns nothing, and delays nobody', () => {
  const { world, login, failureCount } = scene()
  for (const client of [login('guess'), login('right')]) {
    assert.deepEqual(
      [errors(client), client.isPaused, client.connection.isSuper],
      [[], false, false],
    )
    world.replica.disconnected(client.connection)
  }
  const right = login('right')
  world.runTimers(loginIntervalMs)
  assert.deepEqual([errors(right), failureCount()], [[Ok, Ok], 0])
})

test('a thousand correct logins need one interval', () => {
  const { world, login } = scene()
  const clients = Array.from({ length: 1_000 }, () => login('right'))
  for (const ms of [loginIntervalMs, 0, 0, 0]) world.runTimers(ms)
  for (const client of clients) assert.deepEqual(errors(client), [Ok, Ok])
})

test('an older session goes first, until it fails', () => {
  const { world, login } = scene()
  const { sessionId, passwd } = world.client().connect()
  world.runTimers(1)
  const young = login('right')
  const resumed = world.client()
  resumed.connect({ sessionId, passwd })
  login('second guess', login('first guess', resumed))
  world.runTimers(loginIntervalMs)
  assert.deepEqual([errors(resumed), errors(young)], [[Ok, NoAuth], []])
  world.runTimers(loginIntervalMs)
  assert.deepEqual(errors(young), [Ok, Ok])
})

test('a repeated wrong password, other names and clients in the process do not wait', () => {
  const { world, login, failureCount } = scene()
  for (const password of '0101') assert.deepEqual(errors(login(password)), [Ok, NoAuth])
  assert.equal(failureCount(), 0)
  assert.equal(authenticate(world.connectedClient(), 'other:any'), Ok)
  const inProcess = Object.assign(world.connectedClient(), { isInProcess: true })
  assert.deepEqual(errors(login('right', inProcess)), [Ok, Ok])
})

test('a session keeps its age through its writes and correct logins', () => {
  const { world, login } = scene()
  const [old, young] = [1, 1].map((ms) => (world.runTimers(ms), world.connectedClient()))
  login('right', old)
  world.runTimers(loginIntervalMs)
  for (const client of [young, old]) create(client, '/a')
  login('guess')
  for (const [at, client] of [young, old].entries()) login(`guess ${at}`, client)
  world.runTimers(loginIntervalMs)
  assert.deepEqual([errors(old), errors(young)], [[Ok, Ok], []])
})
