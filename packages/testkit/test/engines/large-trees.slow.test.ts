/** The client's paged listing and recursive delete against real servers. */
import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { type DeleteProgress, ZooKeeper } from '@quorate/client'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { startServer } from '@quorate/testkit'
import { limits, rolesOf, watchedEnsemble } from './watched-ensemble.ts'
import { until } from '../../../../harness/wait.ts'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'

async function fill(zk: ZooKeeper, parent: string, count: number): Promise<string[]> {
  const names = Array.from({ length: count }, (_, i) => `n${i}`)
  await zk.create(parent, '', { createParents: true })
  await Promise.all(names.map((name) => zk.create(`${parent}/${name}`)))
  return names.toSorted()
}

for (const consensus of consensusNames) {
  it(`pages and deletes through a follower of ${consensus}`, limits, async () => {
    await using ensemble = await watchedEnsemble(consensus)
    const { leader, follower } = await rolesOf(ensemble)
    const writer = await leader.client()
    const zk = await follower.client()
    const names = await fill(writer, '/t/wide', 250)
    const pages: (readonly string[])[] = []
    for await (const { children } of zk.childrenPages('/t/wide', {
      limit: 100,
      read: 'linearizable',
    }))
      pages.push(children)
    assert.deepEqual([pages.length, pages.flat()], [3, names])
    const { changed } = await writer.existsAndWatch('/t/wide/n7')
    const progress: DeleteProgress[] = []
    await zk.delete('/t', {
      recursive: true,
      batchSize: 100,
      onProgress: (report) => progress.push(report),
    })
    assert.deepEqual(
      progress,
      [0, 100, 200, 252].map((deleted) => ({ found: 252, deleted })),
    )
    assert.equal((await changed).type, 'nodeDeleted')
    assert.equal(await writer.exists('/t', { read: 'linearizable' }), null)
  })
}

describe('a recursive delete', async () => {
  const server = await startServer()
  after(() => server.close())
  const zk = await server.client()
  const other = await server.client()
  const recursive = { recursive: true, batchSize: 10 }

  it(
    'reports a refusal with its path below the chroot, and what was done before',
    limits,
    async () => {
      await fill(zk, '/app/t', 25)
      await zk.create('/app/t/z', '', {
        acl: [{ perms: 5, id: { scheme: 'world', id: 'anyone' } }],
      })
      await zk.create('/app/t/z/kept')
      const view = zk.chroot('/app')
      const refusal = { code: 'NoAuth', op: 'multi', path: '/t/z/kept' }
      await assert.rejects(view.delete('/t', { recursive: true }), { ...refusal, applied: 'no' })
      await assert.rejects(view.delete('/t', { ...recursive, version: 3 }), {
        code: 'BadVersion',
        path: '/t',
        applied: 'no',
      })
      await assert.rejects(view.delete('/t', recursive), { ...refusal, applied: 'unknown' })
      assert.equal(await view.allChildrenNumber('/t'), 7)
      await assert.rejects(view.delete('/absent', recursive), {
        code: 'NoNode',
        op: 'getChildren',
        path: '/absent',
      })
    },
  )

  it('ends the keeping of an ephemeral node', limits, async () => {
    const keeper = await server.client({ onExpired: 'renew' })
    await keeper.create('/kept')
    for (const path of ['/kept/gone', '/stays'])
      await keeper.create(path, '', { ephemeral: true, keep: true })
    await keeper.delete('/kept', recursive)
    await keeper.create('/kept')
    const owners: unknown[] = [undefined, keeper.sessionId]
    await server.expire(keeper)
    await until(async () => !owners.includes((await zk.exists('/stays'))?.ephemeralOwner))
    assert.deepEqual(await keeper.children('/kept'), [])
  })

  it('succeeds for two clients at once', limits, async () => {
    await fill(zk, '/both', 500)
    await Promise.all([zk.delete('/both', recursive), other.delete('/both', recursive)])
    assert.equal(await zk.exists('/both'), null)
  })

  it('deletes nodes that appear meanwhile, and gives up if they never stop', limits, async () => {
    for (const addedMax of [3, Infinity]) {
      await fill(zk, '/growing', 9)
      let added = 0
      const onProgress = (): void => {
        if (added++ >= addedMax) return
        for (let i = 0; i < 10; i++) void zk.create(`/growing/${added}-${i}`)
      }
      const deleted = zk.delete('/growing', { ...recursive, onProgress })
      if (addedMax === 3) await deleted
      else await assert.rejects(deleted, { code: 'NotEmpty', path: '/growing', applied: 'unknown' })
    }
  })

  it('stays atomic if the subtree grows after the count and still fits', limits, async () => {
    await fill(zk, '/grown', 3)
    const progress: DeleteProgress[] = []
    const onProgress = (report: DeleteProgress): void => {
      if (progress.push(report) === 1) void zk.create('/grown/late')
    }
    await zk.delete('/grown', { ...recursive, onProgress })
    assert.deepEqual(progress, [
      { found: 4, deleted: 0 },
      { found: 5, deleted: 5 },
    ])
  })

  it('deletes a subtree atomically when a stored tree declines the step', limits, async () => {
    const settings = { 'quorate.storage.cacheMb': 1 }
    await using stored = await startServer({ storage: 'rocksdb', settings })
    const client = await stored.client()
    await client.create('/cold')
    const names = Array.from({ length: 4_900 }, (_, i) => `/cold/n${i}`)
    await Promise.all(names.map((path) => client.create(path, 'x'.repeat(500))))
    const progress: DeleteProgress[] = []
    await client.delete('/cold', {
      recursive: true,
      batchSize: 5_000,
      onProgress: (report) => progress.push(report),
    })
    // One report for the count, several for the client's own listing, and one for the single transaction.
    assert.ok(progress.length > 2)
    assert.deepEqual(
      progress.filter(({ deleted }) => deleted > 0),
      [{ found: 4_901, deleted: 4_901 }],
    )
  })

  it('stops between steps when it is aborted, and can be repeated', limits, async () => {
    await fill(zk, '/aborted', 30)
    const controller = new AbortController()
    const onProgress = ({ deleted }: DeleteProgress): void => {
      if (deleted > 0) controller.abort()
    }
    await assert.rejects(
      zk.delete('/aborted', { ...recursive, onProgress, signal: controller.signal }),
      { code: 'Aborted', applied: 'unknown' },
    )
    assert.equal(await zk.allChildrenNumber('/aborted'), 20)
    await zk.delete('/aborted', recursive)
  })

  it('counts each node once when connections are lost', limits, async () => {
    await fill(zk, '/cut', 200)
    let count = 0
    await using proxy = await TcpProxy.start(server.port, {
      nextCut: () =>
        ++count > 4
          ? undefined
          : { direction: count % 2 ? 'toClient' : 'toServer', bytes: 250 + 40 * count },
    })
    await using cut = new ZooKeeper(`127.0.0.1:${proxy.port}`)
    let last: DeleteProgress | undefined
    await cut.delete('/cut', { ...recursive, onProgress: (progress) => (last = progress) })
    assert.deepEqual([last, proxy.cutCount > 1], [{ found: 201, deleted: 201 }, true])
  })
})
