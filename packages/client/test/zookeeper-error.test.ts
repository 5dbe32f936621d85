import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeperError } from '../src/index.ts'

it('says what is behind it, and whether it may have been applied', () => {
  const cause = new Error('connect ECONNREFUSED 127.0.0.1:2181')
  const error = new ZooKeeperError('ConnectionLoss', { path: '/a', applied: 'unknown', cause })
  assert.equal(
    error.message,
    'ConnectionLoss: The connection was lost before the call on /a received a reply. ' +
      'Cause: connect ECONNREFUSED 127.0.0.1:2181. ' +
      'The change may have been applied. Read the node before retrying.',
  )
  assert.deepEqual([error.cause, error.retryable], [cause, true])
})

it('leaves a message of its own as it is', () => {
  const error = new ZooKeeperError('BadArguments', { message: 'no.', cause: new Error('why') })
  assert.equal(error.message, 'BadArguments: no.')
})

it('names a path as it is, whatever signs it has', () => {
  for (const path of ['/a$&b', '/a$$b', "/a$'b", '/a$`b', '/a%b'])
    assert.equal(new ZooKeeperError('NoNode', { path }).message, `NoNode: ${path} does not exist.`)
})

it('is an instance of another copy of the class, but not of a subclass', async () => {
  const url = new URL('../src/zookeeper-error.ts?copy', import.meta.url)
  const copy = (await import(url.href)) as { ZooKeeperError: typeof ZooKeeperError }
  class Special extends ZooKeeperError {}
  const values: unknown[] = [
    new copy.ZooKeeperError('NoNode'),
    new Special('NoNode'),
    new Error(),
    null,
  ]
  assert.notEqual(copy.ZooKeeperError, ZooKeeperError)
  assert.deepEqual(
    values.map((value) => value instanceof ZooKeeperError),
    [true, true, false, false],
  )
  assert.deepEqual(
    values.map((value) => value instanceof Special),
    [false, true, false, false],
  )
})
