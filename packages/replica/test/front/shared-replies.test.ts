import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getDataResponse, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { thresholdDefaults } from '../../src/front/thresholds.ts'
import { create, TestReplica } from '../replica-fixture.ts'

test('the usage of a quota is read afresh, although its Stat stays the same', () => {
  const world = new TestReplica({ thresholds: { ...thresholdDefaults, sharedBytesMin: 1 } })
  const client = world.connectedClient()
  const path = '/zookeeper/quota/a/zookeeper_stats'
  create(client, '/a')
  create(client, '/zookeeper/quota/a')
  create(client, '/zookeeper/quota/a/zookeeper_limits', { data: utf8Encode('count=9,bytes=-1') })
  create(client, path, { data: utf8Encode('count=0,bytes=0') })
  for (const count of [2, 3]) {
    create(client, `/a/${count}`)
    const { body } = client.ask(OpCode.getData, pathWatchRequest, { path, watch: false })
    assert.equal(utf8Decode(decode(getDataResponse, body).data!).split(',')[0], `count=${count}`)
  }
})
