/** The routes that show the past need a verified login. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { administratorLogin, send, startAdminServer } from '../admin-fixture.ts'

test('only a verified login sees histories, deleted paths and ended sessions', async () => {
  await using server = await startAdminServer({ 'quorate.history.allowAnonymous': 'false' })
  const zk = await server.client()
  await zk.create('/hush')
  await Promise.all(Array.from({ length: 120 }, (_, at) => zk.create(`/hush/${at}`, 'hunter2')))
  await zk.delete('/hush', { recursive: true })
  const session = formatSessionId(zk.sessionId!)
  await zk.close()
  const get = (path: string, login: string) =>
    send(`${server.adminUrl}/v1/${path}`, { headers: { authorization: `digest ${login}` } })

  for (const path of [
    'history?path=/hush/1',
    'undo?path=/hush',
    'sessions?state=ended',
    'sessions?state=expired',
    `sessions/${session}`,
  ]) {
    const refused = await get(path, 'admin:made up')
    assert.equal(refused.status, 401, path)
    assert.match(refused.text, /verified login.*admin-password.*--digest-password-file/)
    assert.equal((await get(path, administratorLogin)).status, 200, path)
  }
  assert.equal((await get('sessions', 'admin:made up')).status, 200)
  const timeline = await get('timeline', 'admin:made up')
  assert.partialDeepStrictEqual(timeline.json, { needsLogin: true })
  assert.doesNotMatch(timeline.text, /hush/)
  assert.match((await get('timeline', administratorLogin)).text, /hush/)
})
