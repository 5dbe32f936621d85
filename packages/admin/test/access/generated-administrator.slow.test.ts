import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { freePorts } from '../../../../harness/ports.ts'
import { until } from '../../../../harness/wait.ts'
import { startAdmin } from '../../src/start-admin.ts'
import { send } from '../admin-fixture.ts'

test('an admin port that opens before the ensemble is created admits its administrator', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'quorate-admin-'))
  writeFileSync(join(dataDir, 'secret'), 'the secret of the test ensemble')
  const [clientPort, quorumPort, electionPort] = await freePorts(3)
  const text = `dataDir=${dataDir}
    clientPort=${clientPort}
    clientPortAddress=127.0.0.1
    preAllocSize=64
    admin.serverPort=0
    quorate.bootstrap=true
    quorate.joinSecretFile=${dataDir}/secret
    quorate.advertise=127.0.0.1:${quorumPort}:${electionPort}`
  const { config } = resolveConfig({ file: { path: join(dataDir, 'zoo.cfg'), text } })
  const log = { write: () => {} }
  const admin = await startAdmin({ config, log })
  t.after(() => admin.stop())
  const server = await startServer({ config, log })
  t.after(() => server.stop())
  t.after(() => rmSync(dataDir, { recursive: true }))
  admin.attach(server)
  await until(() => server.mode !== undefined)

  const password = readFileSync(join(dataDir, 'admin-password'), 'utf8').trimEnd()
  const snapshot = (auth: string) => send(`${admin.url}/commands/snapshot`, { auth })
  assert.notEqual((await snapshot('admin:wrong')).status, 200)
  assert.equal((await snapshot(`admin:${password}`)).status, 200)
})
