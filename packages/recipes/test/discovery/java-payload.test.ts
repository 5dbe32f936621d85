import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { serviceDiscovery } from '../../src/index.ts'
import { path as base, useTwoClients, zk } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }

useTwoClients('/typed')

async function storedPayload(): Promise<string> {
  return JSON.stringify(JSON.parse(await zk.get(`${base}/api/a`)).payload)
}

describe('a payload with a Java class', () => {
  const cases: readonly (readonly [string, unknown, string])[] = [
    ['com.example.Details', { zone: 'a' }, '{"@class":"com.example.Details","zone":"a"}'],
    ['com.example.Details', { '@class': 'com.example.More' }, '{"@class":"com.example.More"}'],
    ['com.example.Details', null, 'null'],
    ['java.lang.String', 'text', '"text"'],
    ['java.lang.Long', 7, '["java.lang.Long",7]'],
    ['java.util.ArrayList', ['a', 'b'], '["java.util.ArrayList",["a","b"]]'],
  ]
  for (const [payloadClass, payload, stored] of cases)
    it(`is stored as ${stored} and read back unchanged`, limits, async () => {
      const discovery = serviceDiscovery(zk, base, { payloadClass })
      await using _ = await discovery.register({ name: 'api', id: 'a', payload })
      assert.equal(await storedPayload(), stored)
      await using provider = discovery.provider('api')
      await provider.ready()
      assert.deepEqual(provider.next().payload, payload)
    })

  it('keeps its class after an update through a schema that drops other keys', limits, async () => {
    const payload = { parse: (value: unknown) => ({ zone: (value as { zone: string }).zone }) }
    const discovery = serviceDiscovery(zk, base, { payload, payloadClass: 'a.B' })
    await using own = await discovery.register({ name: 'api', id: 'a', payload: { zone: 'a' } })
    await own.update({ payload: { zone: 'b' } })
    assert.equal(await storedPayload(), '{"@class":"a.B","zone":"b"}')
  })

  it('is refused with a blank class name', () => {
    assert.throws(
      () => serviceDiscovery(zk, base, { payloadClass: ' ' }),
      /Invalid payloadClass " "/,
    )
  })
})
