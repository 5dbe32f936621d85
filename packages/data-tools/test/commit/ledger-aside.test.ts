/** What each tool does with the folders beside `version-2`. An undo must never read another history's values. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { it } from 'node:test'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { JoinDirectory } from '../../../server/src/join/data-directory.ts'
import { ReplicaLoss } from '../../src/accept-loss/replica-loss.ts'
import { commit } from '../../src/commit/commit.ts'
import { ReplicaFiles } from '../../src/commit/replica-files.ts'
import { toolDisk } from '../../src/files/tool-disk.ts'
import { writeLog } from '../convert/stopped-ensemble.ts'

const scratch = scratchDirectory('history-aside')
const derived = ['data/undo-1/snapshot.1', 'log/undo-1/log.2-3', 'data/export/snapshot.3']

/** Its first snapshot is damaged, and its log reaches zxid 3. */
function serverWith(paths: readonly string[]) {
  const root = mkdtempSync(`${scratch}/server`)
  for (const path of [...paths, 'data/version-2/snapshot.0', 'data/changes/segment.1']) {
    mkdirSync(dirname(`${root}/${path}`), { recursive: true })
    writeFileSync(`${root}/${path}`, '')
  }
  mkdirSync(`${root}/log/version-2`, { recursive: true })
  writeLog(toolDisk, `${root}/log`, [1, 2, 3])
  const namesIn = (folder: string): string => readdirSync(`${root}/${folder}`).join(' ')
  return {
    dataDir: `${root}/data`,
    dataLogDir: `${root}/log`,
    group: 0,
    member: undefined,
    namesIn,
  }
}

it('moves undo-1 and the export with a replaced history, each on its volume', () => {
  const server = serverWith(derived)
  new ReplicaFiles(toolDisk, server).moveLedgerAside(9)
  assert.equal(server.namesIn('data'), 'changes version-2')
  assert.equal(server.namesIn('data/version-2/replaced-9'), 'export snapshot.0 undo-1')
  assert.equal(server.namesIn('log/version-2/replaced-9'), 'log.1 undo-1')
})

it('leaves an unrelated folder named export, and an undo-1 on another file system', (t) => {
  const server = serverWith(['data/export/notes', 'log/undo-1/log.1-0'])
  t.mock.method(toolDisk, 'rename', (from: string, to: string) => {
    if (from.endsWith('undo-1')) throw Object.assign(new Error('cross-device'), { code: 'EXDEV' })
    renameSync(from, to)
  })
  new ReplicaFiles(toolDisk, server).moveLedgerAside(9)
  assert.equal(server.namesIn('data'), 'changes export version-2')
})

it('retires them when the server rejoins', () => {
  const server = serverWith([...derived, 'log/retired/undo-1/log.1'])
  new JoinDirectory(server).setDataAside()
  assert.equal(server.namesIn('data/retired'), 'export undo-1 version-2')
  assert.equal(server.namesIn('log/retired/undo-1'), 'log.2-3')
})

it('keeps them after a loss, unless they have transactions that were given up', () => {
  const within = serverWith(derived)
  const ahead = serverWith(['log/undo-1/log.2-4'])
  commit([within, ahead].map((server) => new ReplicaLoss(toolDisk, server)))
  assert.doesNotMatch(within.namesIn('data') + within.namesIn('log'), /damaged/)
  assert.equal(ahead.namesIn('log'), 'damaged.1.undo-1 version-2')
})
