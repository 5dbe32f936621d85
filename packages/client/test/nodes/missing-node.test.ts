import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { ZooKeeper } from '../../src/index.ts'
import { FakeWorld, nthXid } from '../support/fake-world.ts'
import { settled } from '../support/settled.ts'

const calls: Readonly<
  Record<string, [servers: string, call: (zk: ZooKeeper) => Promise<unknown>, message: string]>
> = {
  'of a read the node': ['a', (zk) => zk.get('/x/y'), '/x/y does not exist.'],
  'of a create the node above': [
    'a',
    (zk) => zk.create('/x/y'),
    'The parent of /x/y does not exist. Create it first, or use createParents.',
  ],
  'of a create below a chroot the node above': [
    'a/app',
    (zk) => zk.create('/x/y'),
    'The parent of /x/y does not exist. Create it first, or use createParents.',
  ],
  'of a create at the top of a chroot the chroot': [
    'a/app',
    (zk) => zk.create('/x'),
    'The chroot /app does not exist. Create it first, or call create with createParents.',
  ],
  'of a read of the chroot the chroot': [
    'a/app',
    (zk) => zk.children('/'),
    'The chroot /app does not exist. Create it first, or call create with createParents.',
  ],
}

for (const [name, [servers, call, message]] of Object.entries(calls))
  it(`NoNode names what is missing: ${name}`, async () => {
    const world = new FakeWorld()
    const outcome = settled(call(new ZooKeeper(servers, {}, world)))
    await world.accept()
    await world.reply(nthXid(1), { err: ErrorCode.NoNode })
    assert.equal(outcome.error?.message, `NoNode: ${message}`)
  })
