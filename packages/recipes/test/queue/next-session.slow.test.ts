import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startInMemoryServer } from '@quorate/testkit'
import { lockingQueue, queue } from '../../src/index.ts'

for (const kind of [queue, lockingQueue])
  test(`a ${kind.name} gives its item in the next session, whatever was under way in the last one`, async () => {
    for (let turns = 0; turns < 12; turns++) {
      await using server = await startInMemoryServer()
      const zk = await server.client({ timeout: 10_000, onExpired: 'renew' })
      await kind(zk, '/queue').put('a')
      const taking = kind(zk, '/queue').take()
      for (let i = 0; i < turns; i++) await new Promise((resolve) => setImmediate(resolve))
      server.isolate(zk)
      await server.advance(14_000)
      server.heal()
      await server.advance(15_000)
      assert.notEqual(await taking, undefined)
    }
  })
