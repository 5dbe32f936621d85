import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdirSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { describe, it, type TestContext } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { freePorts } from '../../../../harness/ports.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { temporaryDirectory, temporaryFile } from '../server-fixture.ts'

async function takenPort(t: TestContext): Promise<number> {
  const occupant = createServer()
  t.after(() => occupant.close())
  await once(occupant.listen(0, '127.0.0.1'), 'listening')
  return (occupant.address() as AddressInfo).port
}

async function assertFailsUnchanged(dataDir: string, lines: string, code: string): Promise<void> {
  const text = `dataDir=${dataDir}\nclientPortAddress=127.0.0.1\n${lines}`
  const { config } = resolveConfig({ file: { path: temporaryFile('zoo.cfg', text), text } })
  const files = () =>
    readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).filter(
      (name) => !['quorate.lock', 'version-2'].includes(name),
    )
  const before = files()
  await assert.rejects(startServer({ config, log: new LineLog() }), { code })
  assert.deepEqual(files(), before)
}

describe('a start that fails leaves its directory as it was', { timeout: 60_000 }, () => {
  for (const line of ['quorate.partitions=/t/*', 'quorate.storage=rocksdb'])
    it(`on a standalone server with ${line}`, async (t) => {
      const lines = `clientPort=${await takenPort(t)}\n${line}`
      await assertFailsUnchanged(temporaryDirectory(), lines, 'CLIENT_PORT_UNAVAILABLE')
    })

  it('on a partitioned member whose quorum port is in use', async (t) => {
    const dataDir = temporaryDirectory()
    writeFileSync(`${dataDir}/myid`, '1\n')
    const [election, client] = await freePorts(2)
    const lines = `server.1=127.0.0.1:${await takenPort(t)}:${election}\nclientPort=${client}
standaloneEnabled=false\ninitLimit=10\nsyncLimit=5\nelectionPortBindRetry=1
quorate.partitions=/t/*\nquorate.consensus=raft`
    await assertFailsUnchanged(dataDir, lines, 'PEER_PORT_UNAVAILABLE')
  })

  it('on a server that was to create an ensemble', async (t) => {
    const lines = `clientPort=${await takenPort(t)}\nquorate.bootstrap=true\nquorate.consensus=raft
quorate.advertise=127.0.0.1:${(await freePorts(2)).join(':')}
quorate.joinSecretFile=${temporaryFile('secret', 'the secret of the test ensemble')}`
    await assertFailsUnchanged(temporaryDirectory(), lines, 'CLIENT_PORT_UNAVAILABLE')
  })
})
