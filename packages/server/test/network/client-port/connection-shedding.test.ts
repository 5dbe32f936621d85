import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { agentClient } from '../../../src/autopilot/host-agent.ts'
import { resolveConfig } from '../../../src/config/server-config.ts'
import { Server } from '../../../src/server.ts'
import { LineLog } from '../../line-log.ts'
import { ask, RawClient } from '../../raw-client.ts'

it('a draining server closes connections in steps, and refuses clients until it resumes', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'quorate-drain-'))
  const text = `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\nminSessionTimeout=40000`
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text } })
  const server = await Server.start({ config, log: new LineLog() })
  const own = agentClient(server.operations)
  t.after(async () => {
    await own.close()
    await server.stop()
    rmSync(dataDir, { recursive: true })
  })
  const { shedding, inspection } = server.operations
  await own.exists('/')
  for (let i = 0; i < 9; i++) await RawClient.open(server.port)

  const drained = shedding.drain({ durationMs: 300 })
  assert.equal(shedding.clientCount, 6)
  await drained
  assert.deepEqual([shedding.clientCount, shedding.shedCount], [0, 9])
  assert.equal(inspection.view().sessionCount, 10)
  await assert.rejects(RawClient.open(server.port))
  assert.match(await ask(server.port, 'srvr'), /Mode: standalone/)
  assert.ok(await own.exists('/'))

  shedding.resume()
  await RawClient.open(server.port)
  assert.equal(shedding.clientCount, 1)
})
