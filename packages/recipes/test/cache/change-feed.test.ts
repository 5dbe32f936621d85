import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { ChangeFeed } from '../../src/cache/change-feed.ts'
import { config, group, party, serviceDiscovery } from '../../src/index.ts'
import { path, useTwoClients, zk } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }

useTwoClients('/feeds')

const followedByName: Readonly<Record<string, () => AsyncIterable<unknown> & AsyncDisposable>> = {
  'a configuration': () => config(zk, path, { schema: { parse: String }, default: '' }),
  'a group': () => group(zk, path),
  'a party': () => party(zk, path),
  'a service provider': () => serviceDiscovery(zk, path).provider('api'),
}

describe('the feed of a loop', () => {
  for (const [name, follow] of Object.entries(followedByName))
    it(`over ${name} ends when the loop is left at its first value`, limits, async (t) => {
      const ended = t.mock.method(ChangeFeed.prototype, 'return')
      await using followed = follow()
      for await (const _ of followed) break
      assert.equal(ended.mock.callCount(), 1)
    })
})
