/** Requests that crash Apache ZooKeeper, make it leak or bypass its access control. They are sent to Quorate only. */
import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { createTtlRequest, pathVersionRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { create, existsAt } from '../../harness/node-calls.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import type { ServerProcess } from '../../harness/server-process.ts'

const timeout = 20_000

describe('our server refuses', () => {
  let server: ServerProcess
  let session: RawSession
  before(async () => {
    server = await startQuorate({ properties: { 'zookeeper.extendedTypesEnabled': 'true' } })
  })
  after(() => server.dispose())
  beforeEach(async () => {
    session = await RawSession.open(server.port)
  })

  /** The error of a request with these bytes as its body, and whether the connection outlives it. */
  async function errorOf(type: number, body: Uint8Array): Promise<[err: number, lives: boolean]> {
    session.client.sendRequest(77, type, body)
    const { err } = await session.reply()
    const lives = await session.ping().then(
      () => true,
      () => false,
    )
    session.abandon()
    return [err, lives]
  }

  for (const flags of [0, 1, 2, 3, 4])
    test(
      `createTTL with flag ${flags} and TTL −1, which stops Apache for good`,
      { timeout },
      async () => {
        const request = { path: '/ttl', data: null, acl: openAcl, flags, ttl: -1 }
        const { err } = await session.call(OpCode.createTTL, createTtlRequest, request)
        assert.equal(err, ErrorCode.BadArguments)
        assert.equal(await session.get('/ttl'), ErrorCode.NoNode)
        await session.close()
      },
    )

  test('deleteContainer from a client, which bypasses access control', { timeout }, async () => {
    await create(session, '/kept')
    const body = Buffer.concat([Buffer.from([0, 0, 0, 5]), Buffer.from('/kept')])
    assert.deepEqual(await errorOf(OpCode.deleteContainer, body), [ErrorCode.Unimplemented, false])
    assert.ok(await existsAt(server, '/kept'))
  })

  test('createSession from a client', { timeout }, async () => {
    const [err, lives] = await errorOf(OpCode.createSession, Buffer.from([0, 0, 0x75, 0x30]))
    assert.deepEqual([err, lives], [ErrorCode.Unimplemented, false])
  })

  test('check outside a multi', { timeout }, async () => {
    session.send(OpCode.check, pathVersionRequest, { path: '/', version: -1 })
    assert.equal((await session.reply()).err, ErrorCode.Unimplemented)
    assert.equal(await session.client.awaitClose(5_000), true)
  })

  test('addWatch on a null path, which leaks a socket of Apache', { timeout }, async () => {
    const body = Buffer.from([0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0])
    assert.deepEqual(await errorOf(OpCode.addWatch, body), [ErrorCode.MarshallingError, true])
  })
})
