/** Uses the client as a program for 0.1.0 does. */
import assert from 'node:assert/strict'
import {
  creatorAcl,
  digestId,
  openAcl,
  Perms,
  readAcl,
  ZooKeeper,
  ZooKeeperError,
} from '@quorate/client'
import { fails, type Parts, positive, same, soon } from './part.ts'

export const clientParts: Parts = {
  znodes: async ({ zk }) => {
    same(await zk.create('/a', 'one'), '/a')
    same(zk.state, 'connected')
    same((await zk.set('/a', 'two', { version: 0 })).version, 1)
    const { value, stat } = await zk.getWithStat('/a')
    same(
      [value, stat.dataLength, typeof stat.mzxid, typeof stat.ephemeralOwner],
      ['two', 3, 'number', 'bigint'],
    )
    same(await zk.create('/a/s-', 'x', { sequential: true, ephemeral: true }), '/a/s-0000000000')
    same((await zk.createWithStat('/a/b/c', 'deep', { createParents: true })).stat.version, 0)
    same((await zk.children('/a')).toSorted(), ['b', 's-0000000000'])
    same((await zk.childrenWithStat('/a')).stat.numChildren, 2)
    same(
      (await zk.childrenWithValues('/a/b')).map((c) => [c.name, c.path, c.value]),
      [['c', '/a/b/c', 'deep']],
    )
    same(await zk.subtree('/a/b'), ['/a/b', '/a/b/c'])
    same(await zk.allChildrenNumber('/a'), 3)
    same(await zk.ephemerals('/a'), ['/a/s-0000000000'])
    same(await zk.chroot('/a').get('/b/c', { read: 'linearizable' }), 'deep')
    same((await zk.create('/a/p', '', { protected: true })).startsWith('/a/_c_'), true)
    await zk.delete('/a', { recursive: true })
    same(await zk.exists('/a'), null)
    await zk.create('/ttl', '', { ttl: 50 })
    await zk.create('/box', '', { container: true })
    await zk.delete(await zk.create('/box/x'))
    await soon(() => Promise.all([zk.exists('/ttl'), zk.exists('/box')]), [null, null])
  },

  errors: async ({ zk }) => {
    await zk.create('/e/f', '', { createParents: true })
    await fails(zk.get('/none'), 'NoNode', { path: '/none', retryable: false })
    await fails(zk.create('/e'), 'NodeExists', { applied: 'no' })
    await fails(zk.set('/e', '', { version: 7 }), 'BadVersion')
    await fails(zk.delete('/e'), 'NotEmpty')
    await fails(zk.get('relative'), 'BadArguments')
    await fails(zk.get('/e', { signal: AbortSignal.abort() }), 'Aborted')
    await fails(zk.set('/e', 'x'.repeat(2 << 20)), 'RequestTooLarge')
    same((await zk.get('/none').catch((e) => e)) instanceof ZooKeeperError, true)
    await zk.close()
    await fails(zk.get('/e'), 'Closed')
  },

  'codecs and update': async ({ zk, other, server }) => {
    await using typed = new ZooKeeper(server.connectString, {
      codec: { paths: { '/v/port': positive, '/v/j/**': 'json' }, otherwise: 'bytes' },
    })
    await typed.create('/v', Uint8Array.of(0, 255))
    await typed.create('/v/j/x', { a: [1] }, { createParents: true })
    same([[...(await typed.get('/v'))!], await zk.get('/v/j/x')], [[0, 255], '{"a":[1]}'])
    await fails(typed.create('/v/port', -1), 'InvalidValue')
    await Promise.all(
      [zk, other, zk].map((c) =>
        c.update('/v/port', (n) => (n ?? 0) + 1, { codec: positive, create: true }),
      ),
    )
    same(await typed.get('/v/port'), 3)
  },

  multi: async ({ zk }) => {
    same(
      (
        await zk
          .transaction()
          .create('/t', '1')
          .create('/t/x')
          .set('/t', '2')
          .check('/t', 1)
          .delete('/t/x')
          .commit()
      ).length,
      5,
    )
    await fails(zk.transaction().set('/t', '3').check('/t', 9).commit(), 'BadVersion', { index: 1 })
    const [read, listed, failed] = await zk.multiRead([
      { get: '/t' },
      { children: '/t' },
      { get: '/none' },
    ])
    assert.partialDeepStrictEqual(read, { value: '2' })
    same(listed && 'children' in listed && listed.children, [])
    same(failed && 'error' in failed && failed.error?.code, 'NoNode')
  },

  ACLs: async ({ zk, other }) => {
    await zk.addAuth('digest', 'ada:pw')
    await zk.create('/secret', 's', { acl: creatorAcl })
    same((await zk.getAcl('/secret')).acl, [
      { perms: Perms.all, id: { scheme: 'digest', id: digestId('ada:pw') } },
    ])
    same(
      (await zk.whoAmI()).some((who) => who.user === 'ada'),
      true,
    )
    await fails(other.get('/secret'), 'NoAuth')
    same((await zk.setAcl('/secret', readAcl)).aversion, 1)
    same(await other.get('/secret'), 's')
    await fails(other.setAcl('/secret', openAcl), 'NoAuth')
  },

  watches: async ({ zk, other }) => {
    const absent = await zk.existsAndWatch('/w')
    await other.create('/w')
    const data = await zk.getAndWatch('/w')
    const children = await zk.childrenAndWatch('/w')
    await other.set('/w', '1')
    await other.create('/w/c')
    same(
      (await Promise.all([absent, data, children].map((w) => w.changed))).map((c) => c.type),
      ['nodeCreated', 'nodeDataChanged', 'nodeChildrenChanged'],
    )
    const seen: string[] = []
    const off = zk.on('change', (c) => seen.push(c.path))
    await zk.get('/w/c', { watch: true })
    await other.set('/w/c', '1')
    await soon(() => seen, ['/w/c'])
    await zk.addWatch('/w')
    await other.set('/w', '2')
    await zk.removeWatches('/w')
    await soon(() => seen.slice(0, 2), ['/w/c', '/w'])
    off()
    const stream = zk.watch('/w', { recursive: true })
    await zk.sync('/')
    await other.delete('/w/c')
    for await (const c of stream) {
      same([c.type, c.path], ['nodeDeleted', '/w/c'])
      break
    }
  },

  sessions: async ({ zk, other, server }) => {
    const renewing = await server.client({ onExpired: 'renew' })
    await renewing.create('/kept', 'k', { ephemeral: true, keep: true })
    const before = renewing.sessionId
    const renewed = new Promise<{ readonly previousSessionId: unknown }>((resolve) =>
      renewing.on('renewed', resolve),
    )
    await server.expire(renewing)
    same((await renewed).previousSessionId, before)
    same((await zk.exists('/kept'))?.ephemeralOwner, renewing.sessionId)
    await zk.create('/mine', '', { ephemeral: true })
    const heir = new ZooKeeper(server.connectString, { session: await zk.handOver() })
    same(await heir.ephemerals(), ['/mine'])
    await heir.close()
    await server.expire(other)
    await fails(other.get('/'), 'SessionExpired')
  },
}
