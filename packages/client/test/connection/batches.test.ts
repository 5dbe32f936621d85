import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setDataRequest } from '@quorate/protocol/client/client-records'
import { useClient, world, zk } from '../support/fake-client.ts'

useClient('a:1')

it('a long batch leaves in parts, which later requests do not overwrite', async () => {
  await world.connect(zk)
  const link = world.lastLink
  const earlierCount = link.writes.length
  const values = Array.from({ length: 200 }, (_, at) => new Uint8Array(1_000).fill(at))
  for (const value of values) zk.set('/a', value, { codec: 'bytes' }).catch(() => {})
  const parts = link.writes.slice(earlierCount).map((part) => [part, Uint8Array.from(part)])
  assert.equal(parts.length, 3)
  const requests = await world.sentRequests()
  assert.deepEqual(
    requests.map((request) => Uint8Array.from(request.body(setDataRequest).data!)),
    values,
  )
  for (const [part, asSent] of parts) assert.deepEqual(part, asSent)
})
