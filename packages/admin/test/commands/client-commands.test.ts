import assert from 'node:assert/strict'
import { it } from 'node:test'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { UnreadReplies } from '../../src/app/unread-replies.ts'
import { administrator, send, startAdminServer } from '../admin-fixture.ts'

it('sends long lists of watches completely, and counts them as unread replies', async (t) => {
  const server = await startAdminServer({ '4lw.commands.whitelist': '*' })
  t.after(() => server.close())
  const zk = await server.client()
  const paths = Array.from({ length: 300 }, (_, i) => `/é${i}`.padEnd(900, 'x'))
  await Promise.all(paths.map((path) => zk.exists(path, { watch: true })))
  const hold = t.mock.method(UnreadReplies.prototype, 'hold')
  const [bySession, byPath] = await Promise.all(
    ['wchc', 'wchp'].map(async (word) => {
      assert.deepEqual((await fourLetterWord(server.port, word)).match(/\/.*/g), paths)
      return (await send(`${server.adminUrl}/commands/${word}`, { headers: administrator })).json
    }),
  )
  assert.deepEqual(Object.values(bySession['session_id_to_watched_paths'] as object), [paths])
  assert.deepEqual(Object.keys(byPath['path_to_session_ids'] as object), paths)
  assert.equal(hold.mock.calls.filter((call) => Number(call.arguments[1]) > 300 * 900).length, 2)
})
