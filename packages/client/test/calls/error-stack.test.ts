import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { ZooKeeperError } from '../../src/index.ts'
import { useConnectedClient, world, zk } from '../support/fake-client.ts'

useConnectedClient('a')

async function refuseAll(): Promise<void> {
  for (const { xid } of await world.sentRequests())
    world.lastLink.reply(xid, { err: xid < 0 ? ErrorCode.AuthFailed : ErrorCode.NoNode })
  await world.settle()
}

/** Code of a user. */
const calls = {
  async readsSettings() {
    await zk.get('/settings')
  },
  async changesSettings() {
    await zk.update('/settings', (value) => value)
  },
  async watchesSettings() {
    await zk.getAndWatch('/settings')
  },
  async logsIn() {
    await zk.addAuth('digest', 'bob:secret')
  },
}

for (const [name, call] of Object.entries(calls))
  it(`a failure names the function that waits for the call (${name})`, async () => {
    const failed = assert.rejects(call(), ({ stack }: ZooKeeperError) => {
      assert.match(stack!, new RegExp(`^ZooKeeperError: \\w+: .*\\n[^]*at async .*${name}`))
      return true
    })
    await refuseAll()
    await failed
  })

it('of thousands that fail at once only the first take the time for it', async () => {
  const failures = Promise.allSettled(
    Array.from({ length: 1_000 }, async () => {
      await zk.get('/settings')
    }),
  )
  await refuseAll()
  const stacks = (await failures).map((one) => (one as PromiseRejectedResult).reason.stack)
  assert.match(stacks[0], /\n/)
  assert.equal(stacks.filter((stack: string) => stack.includes('\n')).length, 100)
  assert.match(stacks.at(-1), /NoNode: \/settings/)
})
