/** An anonymous client continues a stream from each cursor that it was given, on any member, and gets no further back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { cursorText, parseCursor } from '@quorate/client/changes/cursor-text'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { openEnvelope } from '@quorate/replica/change-streams/serving/past-guard'
import { startEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { placed } from '../partitions/placed-units.ts'
import { startStandalone } from '../server-fixture.ts'

const login = 'super:password'
const needsLogin = { code: 'CursorExpired', cause: 'needsLogin', message: /admin-password/ }

/** Reads up to the creation of /t/a/end. */
async function itemsFrom(zk: ZooKeeper, options: { from?: string; initial?: boolean }) {
  const items = []
  for await (const item of zk.changes('/t', { recursive: true, ...options })) {
    items.push(item)
    if (item.path === '/t/a/end' && item.type === 'created') break
  }
  return items
}

function partsOf(text: string): { head: Uint8Array; cursor: Uint8Array } {
  const bytes = parseCursor(text, { option: 'from', path: '/' })!
  const { cursor } = openEnvelope(bytes)
  return { head: bytes.subarray(0, bytes.length - cursor.length), cursor }
}

for (const [mode, lines] of Object.entries({
  'one group': '',
  partitions: 'quorate.partitions=/t/*\nquorate.partitions.groups=2',
}))
  test(`only given cursors open without a login: ${mode}`, { timeout: 120_000 }, async (t) => {
    const { ensemble } = await startEnsemble(
      t,
      `DigestAuthenticationProvider.superDigest=${digestId(login)}
${lines}`,
    )
    const connect = (id: number) => new ZooKeeper(`127.0.0.1:${ensemble.port(id)}`)
    await using first = connect(1)
    await using other = connect(2)
    await using root = connect(3)
    await root.addAuth('digest', login)
    for (const path of ['/t', '/t/a', '/t/b']) await root.create(path, '')
    if (lines !== '') await placed(ensemble.server(3), ['/t/a', '/t/b'])
    await using early = root.changes('/t', { recursive: true })
    await early.opened()
    const earlyCursor = early.cursor!
    for (const value of ['hush', 'present']) await root.set('/t/b', value)

    await first.sync('/t/b')
    await using stream = first.changes('/t', { recursive: true, initial: true })
    const cursors: string[] = []
    for (let type = ''; type !== 'ready';) {
      const item = (await stream.next()).value!
      cursors.push(item.cursor)
      type = item.type
    }
    await root.transaction().set('/t/a', '1').set('/t/a', '2').commit()
    await root.create('/t/a/end', '')
    cursors.push(stream.cursor!)
    for (const { cursor } of (await itemsFrom(first, { from: stream.cursor! })).slice(0, -1))
      cursors.push(cursor)
    assert.equal(cursors.length, 7)
    await other.sync('/t/a')
    for (const from of cursors) await other.changes('/t', { recursive: true, from }).opened()
    for (const from of cursors.slice(3)) assert.ok((await itemsFrom(other, { from })).length > 0)

    const old = partsOf(earlyCursor).cursor
    const built = [
      cursorText(old),
      ...cursors.slice(3).map((it) => cursorText(old, partsOf(it).head)),
    ]
    for (const from of built) {
      await assert.rejects(itemsFrom(other, { from }), needsLogin)
      await root.changes('/t', { recursive: true, from }).opened()
    }
    // A cursor that a reader with a login got needs none.
    await other.changes('/t', { recursive: true, from: earlyCursor }).opened()
    await assert.rejects(other.history('/t/b'), { code: 'NoAuth', message: /--digest-user admin/ })
  })

test('quorate.history.allowAnonymous opens the history and leaves cursors unsigned', async (t) => {
  const { port } = await startStandalone(t, 'quorate.history.allowAnonymous=true')
  await using zk = new ZooKeeper(`127.0.0.1:${port}`)
  await using stream = zk.changes('/a')
  await stream.opened()
  const from = stream.cursor!
  await zk.create('/a', 'old')
  await zk.delete('/a')
  assert.equal(partsOf(from).head.length, 0)
  assert.equal((await zk.changes('/a', { from }).next()).value!.value, 'old')
  assert.equal((await zk.history('/a')).entries.at(-1)!.value, 'old')
})
