import assert from 'node:assert/strict'
import { it } from 'node:test'
import { agentClient } from '../../../src/autopilot/host-agent.ts'
import { startStandalone } from '../../server-fixture.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'

it('a draining server closes connections in steps, and refuses clients until it resumes', async (t) => {
  const { server } = await startStandalone(t, 'minSessionTimeout=40000')
  await using own = agentClient(server.operations)
  const { shedding, inspection } = server.operations
  await own.exists('/')
  for (let i = 0; i < 9; i++) await RawSession.open(server.port)

  const drained = shedding.drain({ durationMs: 300 })
  assert.equal(shedding.clientCount, 6)
  await drained
  assert.deepEqual([shedding.clientCount, shedding.shedCount], [0, 9])
  assert.equal(inspection.view().sessionCount, 10)
  await assert.rejects(RawSession.open(server.port))
  assert.match(await fourLetterWord(server.port, 'srvr'), /Mode: standalone/)
  assert.ok(await own.exists('/'))

  shedding.resume()
  await RawSession.open(server.port)
  assert.equal(shedding.clientCount, 1)
})
