import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import { administrator, administratorSettings, send } from '../admin-fixture.ts'

const json = { 'content-type': 'application/json' }

test('an error names flags, parameters and options for programs, and not for the console', async () => {
  const settings = { ...administratorSettings, 'quorate.history.allowAnonymous': 'false' }
  await using ensemble = await startEnsemble(2, { admin: true, settings })
  const zk = await ensemble.client()
  await zk.create('/parent/child', '', { createParents: true })
  for (const [route, login, forPrograms, forConsole] of [
    ['GET access', {}, /--digest-user/, /needs an administrator.*superDigest/],
    ['GET undo?path=/parent', {}, /--digest-user/, /verified login\. Sign in/],
    ['GET history?path=/parent', {}, /--digest-user/, /verified login\. Sign in/],
    ['GET node?path=relative', {}, /querystring/, /invalid path, because/],
    ['POST node?path=/missing/child', {}, /createParents/, /parent of \/missing\/child does not/],
    ['DELETE node?path=/parent&version=0', {}, /recursive option/, /^\/parent has children/],
    ['GET undo?path=/parent', administrator, /--from/, /no delete.*another server/],
    ['POST drain', administrator, /--force/, /quorum/],
  ] as const) {
    const [method, path] = route.split(' ')
    const ask = async (headers: object): Promise<string> => {
      const answer = await send(`${ensemble.members[0].adminUrl}/v1/${path}`, {
        method,
        headers: { ...login, ...headers, ...(method === 'POST' && json) },
        ...(method === 'POST' && { body: '{}' }),
      })
      return String(answer.json['message'])
    }
    assert.match(await ask({}), forPrograms)
    const message = await ask({ 'x-requested-with': 'quorate-console' })
    assert.match(message, forConsole)
    assert.doesNotMatch(message, forPrograms)
  }
})
