import assert from 'node:assert/strict'
import { appendFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { skippedRoundsMax, VerifiedFiles } from '../../../src/storage/file-check/verified-files.ts'
import { temporaryDirectory } from '../../server-fixture.ts'

function verifiedFile() {
  const path = `${temporaryDirectory()}/log.1`
  writeFileSync(path, 'records')
  const files = new VerifiedFiles()
  const isRead = async ({ position = '1', finding = undefined as string | undefined } = {}) =>
    (await files.check([path], position, async () => [finding])).length > 0
  return { path, isRead }
}

test('unchanged files are read again only after many rounds', async () => {
  const { isRead } = verifiedFile()
  const read = []
  for (let round = 0; round <= 2 * skippedRoundsMax + 2; round++)
    if (await isRead()) read.push(round)
  assert.deepEqual(read, [0, skippedRoundsMax + 1, 2 * skippedRoundsMax + 2])
})

const changes = {
  grown: (path: string) => appendFileSync(path, '!'),
  removed: (path: string) => rmSync(path),
  replaced: (path: string) => {
    writeFileSync(`${path}.new`, 'RECORDS')
    renameSync(`${path}.new`, path)
  },
}
for (const [name, change] of Object.entries(changes))
  test(`a ${name} file is read in the next round`, async () => {
    const { path, isRead } = verifiedFile()
    await isRead()
    change(path)
    assert.equal(await isRead(), true)
  })

test('files are read again if they must hold more transactions', async () => {
  const { isRead } = verifiedFile()
  await isRead()
  assert.equal(await isRead({ position: '2' }), true)
})

test('damaged files are read in every round', async () => {
  const { isRead } = verifiedFile()
  await isRead({ finding: 'damaged' })
  assert.equal(await isRead(), true)
})
