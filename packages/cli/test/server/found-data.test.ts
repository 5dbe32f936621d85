import assert from 'node:assert/strict'
import { mkdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { it } from 'node:test'
import { partitionGuardName } from '@quorate/log/disk/data-directories'
import { dataSection, relativePathWarnings } from '../../src/server/found-data.ts'
import { scratchFolder } from '../scratch-folder.ts'

const root = scratchFolder()

/** @returns the directory's path, relative to the working directory */
function directoryWith(name: string, files: readonly string[]): string {
  mkdirSync(`${root}/${name}/version-2`, { recursive: true })
  for (const file of files) {
    writeFileSync(`${root}/${name}/version-2/${file}`, '')
    utimesSync(`${root}/${name}/version-2/${file}`, 60, 60)
  }
  return relative('.', `${root}/${name}`)
}

const both = (path: string) => ({ dataDir: path, dataLogDir: path })
const used = directoryWith('used', ['snapshot.f', 'snapshot.1a.gz', 'log.9', 'log.1b'])
const unused = directoryWith('unused', ['snapshot.0', partitionGuardName])
const absent = relative('.', `${root}/absent`)

it('the report has the real paths, and the newest snapshot and log', () => {
  symlinkSync('used', `${root}/link`)
  assert.equal(
    dataSection({ dataDir: used, dataLogDir: `${root}/link` }),
    `Data
  dataDir is ${root}/used (newest snapshot: snapshot.1a.gz, modified 1970-01-01T00:01:00Z)
  dataLogDir is ${root}/used (newest log: log.1b, modified 1970-01-01T00:01:00Z)
`,
  )
})

it('the report distinguishes a missing, an empty and an unreadable directory', () => {
  assert.equal(
    dataSection({ dataDir: absent, dataLogDir: unused }),
    `Data
  dataDir is ${root}/absent (does not exist)
  dataLogDir is ${root}/unused (no log in it)
`,
  )
  assert.match(dataSection(both(`${used}/version-2/log.9`)), /cannot be read: ENOTDIR/)
})

it('a relative path gets a warning only if it has no data', () => {
  for (const directories of [both(absent), both(unused), { dataDir: used, dataLogDir: absent }]) {
    const warnings = relativePathWarnings(directories)
    assert.equal(warnings.length, 1)
    assert.ok(warnings[0].message.includes(`it means ${root}/`))
  }
  for (const path of [used, `${root}/absent`])
    assert.deepEqual(relativePathWarnings(both(path)), [])
})
