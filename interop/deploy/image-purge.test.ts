/** The purge settings of the image. Its start script runs outside a container, and a stub replaces the server. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { runChecked } from '../../harness/run-program.ts'

const script = fileURLToPath(new URL('../../deploy/image/bin/zkServer.sh', import.meta.url))
const scratch = fs.mkdtempSync(join(tmpdir(), 'image-purge-'))
after(() => fs.rmSync(scratch, { recursive: true }))
fs.writeFileSync(join(scratch, 'quorate'), '#!/bin/sh\ncat "$2"\n', { mode: 0o755 })

/** What the image of release 0.9.0 did by default. */
const off = 'ZOO_AUTOPURGE_PURGEINTERVAL=0'

function createVolumes(): string {
  const home = fs.mkdtempSync(join(scratch, 'volumes-'))
  for (const [folder, name] of Object.entries({ data: 'snapshot.0', log: 'log.1' })) {
    fs.mkdirSync(join(home, folder, 'version-2'), { recursive: true })
    fs.writeFileSync(join(home, folder, 'version-2', name), '')
  }
  return home
}

/** @returns the purge interval in the generated zoo.cfg */
async function start(home: string, ...variables: string[]): Promise<string | undefined> {
  const places = [
    `ZOO_DATA_DIR=${home}/data`,
    `ZOO_DATA_LOG_DIR=${home}/log`,
    `ZOO_CONF_DIR=${home}`,
  ]
  const environment = [`PATH=${scratch}:${process.env['PATH']}`, ...places, ...variables]
  const config = await runChecked(['env', '-i', ...environment, 'bash', script, 'start-foreground'])
  return /^autopurge\.purgeInterval=(.*)/m.exec(config)?.[1]
}

function inheritedIn(home: string): string[] {
  return fs.globSync('*/inherited/*', { cwd: home }).toSorted()
}

for (const vendor of ['official', 'bitnami', 'confluent'])
  test(`the ${vendor} layout leaves the purge interval to the server`, async () => {
    const home = createVolumes()
    assert.equal(await start(home, `QUORATE_IMAGE_VENDOR=${vendor}`), undefined)
    assert.deepEqual(inheritedIn(home), [])
  })

test('the files of a volume that was never purged are kept once, when the default takes over', async () => {
  const home = createVolumes()
  for (const variable of [off, off, 'ZOO_CFG_EXTRA=autopurge.purgeInterval=0'])
    assert.equal(await start(home, variable), '0')
  assert.deepEqual(inheritedIn(home), [])
  assert.equal(await start(home), undefined)
  fs.writeFileSync(join(home, 'log/version-2/log.2'), '')
  assert.equal(await start(home), undefined)
  assert.deepEqual(inheritedIn(home), ['data/inherited/snapshot.0', 'log/inherited/log.1'])
})

test('purging stays off if those files cannot be kept, until the variable asks for it', async () => {
  const home = createVolumes()
  await start(home, off)
  fs.writeFileSync(join(home, 'log/inherited'), '')
  assert.equal(await start(home), '0')
  assert.equal(await start(home), '0')
  assert.equal(await start(home, 'ZOO_AUTOPURGE_PURGEINTERVAL=1'), '1')
})
