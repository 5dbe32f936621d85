/** Paged listing and recursive delete at a Quorate follower of an Apache leader, and with the client's fall-back at that leader. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl, Perms, ZooKeeper } from '@quorate/client'
import { Ensemble } from '../../harness/ensemble.ts'
import { mixedOptions } from './mixed-options.ts'

const timeout = 180_000

test('large trees are listed and deleted alike at both kinds of server', { timeout }, async () => {
  await using ensemble = await Ensemble.start(
    mixedOptions({ voters: ['quorate', 'quorate', 'apache'] }),
  )
  await using disposables = new AsyncDisposableStack()
  const clients = [1, 3].map((id) =>
    disposables.use(new ZooKeeper(`127.0.0.1:${ensemble.member(id).port}`, { timeout: 30_000 })),
  )
  const names = Array.from({ length: 700 }, (_, i) => `${['n', 'é', '\uf900'][i % 3]}${i}`)
  for (const zk of clients) {
    await zk.create('/t/wide', '', { createParents: true })
    await Promise.all(names.map((name) => zk.create(`/t/wide/${name}`)))
    const listed: string[] = []
    for await (const page of zk.childrenPages('/t/wide', { limit: 300 }))
      listed.push(...page.children)
    assert.deepEqual(listed, names.toSorted())
    await zk.create('/t/locked/child', '', { createParents: true })
    await zk.setAcl('/t/locked', [{ ...openAcl[0]!, perms: Perms.all & ~Perms.delete }])
    await assert.rejects(zk.delete('/t', { recursive: true }), {
      code: 'NoAuth',
      path: '/t/locked/child',
      applied: 'no',
    })
    await zk.setAcl('/t/locked', openAcl)
    await assert.rejects(zk.delete('/t', { recursive: true, batchSize: 50, version: 1 }), {
      code: 'BadVersion',
      path: '/t',
      applied: 'no',
    })
    await zk.delete('/t', { recursive: true, batchSize: 50, version: 0 })
    for (const reader of clients)
      assert.equal(await reader.exists('/t', { read: 'linearizable' }), null)
  }
})
