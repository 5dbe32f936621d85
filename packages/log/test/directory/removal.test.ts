import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listFiles, ofKind } from '../../src/directory/inventory.ts'
import { nextRemoval, type Shortage, type Situation } from '../../src/directory/removal.ts'
import { listLogs, listSnapshots } from '../../src/disk/data-directories.ts'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import * as fc from 'fast-check'

const retention = { snapRetainCount: 3, purgeIntervalMs: 1, purgeSizeBytes: 1_000 }
const journal = { beginZxid: 0, hasGap: false, expiredMs: -1 }
const calm: Situation = {
  data: 'sound',
  activity: 'idle',
  retention,
  isStored: false,
  isPurgeDue: false,
  hasOpenFinding: false,
  unloadable: new Set(),
  lentZxid: Infinity,
  archivedZxid: Infinity,
  journal,
  undoExcess: undefined,
  ownZxidMax: Infinity,
  postponed: [],
  nowMs: 60_000,
  shortages: [],
}
const short = (shortage: Partial<Shortage> = {}): Partial<Situation> => ({
  shortages: [{ volume: 'data', bytesMin: 1, urgency: 'critical', ...shortage }],
})
const ledger = 'snapshot.2 snapshot.3 snapshot.4 snapshot.5 log.2 log.3 log.4 log.5'
const usual = `${ledger} undo-1/snapshot.0 undo-1/log.1 changes/segment.1 damaged.1.snapshot.1 snapshot.6.tmp notes.txt`

/** Follows the rule to its end, with files of one byte. */
function removed(names: string, situation: Partial<Situation>): string {
  const paths = names
    .split(' ')
    .map((name) => `/d/${name.includes('/') ? '' : 'version-2/'}${name}`)
  const list = (folder: string) =>
    paths
      .filter((path) => path.startsWith(`${folder}/`))
      .map((path) => path.slice(folder.length + 1).split('/')[0])
  let files = listFiles({ list }, { dataDir: '/d', dataLogDir: '/d' }).map((file) => ({
    ...file,
    bytes: 1,
    writtenAtMs: 0,
  }))
  const steps: string[] = []
  for (;;) {
    const removal = nextRemoval(files, { ...calm, ...situation })
    if (removal === undefined) return steps.join(', ')
    steps.push(removal.files.map(({ name }) => name).join(' '))
    files = files.filter((file) => !removal.files.includes(file))
  }
}

const expired = 'snapshot.2 log.2'
const undo = 'log.1 snapshot.0'
const allButTwo = `${expired}, ${undo}, snapshot.3 log.3, damaged.1.snapshot.1`
const off = { retention: { ...retention, purgeIntervalMs: 0 } }
const repairs = 'damaged.1.log.1 damaged.2.log.1 damaged.3.log.1 damaged.4 damaged.5'
const stored = `${ledger} store/tree.1/checkpoint.3 store/tree.1/checkpoint.4 store/tree.2/checkpoint.5 store/tree.2.new`
const inherited = ['snapshot.0', 'snapshot.1', 'log.0', 'log.1']
  .map((name) => `inherited/${name}`)
  .join(' ')
const onBoth = {
  shortages: (['data', 'log'] as const).map((volume): Shortage => ({
    volume,
    bytesMin: 1,
    urgency: 'shared',
  })),
}
const scheduled = { retention: { ...retention, purgeSizeBytes: 0 } }

// prettier-ignore
const rows: [what: string, situation: Partial<Situation>, expected: string, files?: string][] = [
  ['nothing goes without a cause', {}, ''],
  ['a purge keeps the configured snapshots', { isPurgeDue: true }, expired],
  ['a large purge comes early', { retention: { ...retention, purgeSizeBytes: 2 } }, expired],
  ['a snapshot that does not load does not count', { isPurgeDue: true, unloadable: new Set(['/d/version-2/snapshot.5']) }, ''],
  ['a purge keeps the logs that hold values of the journal', { isPurgeDue: true, lentZxid: 2 }, 'snapshot.2'],
  ['a purge keeps the logs that a backup has yet to archive', { isPurgeDue: true, archivedZxid: 2 }, 'snapshot.2'],
  ['a purge takes the logs that a backup has archived', { isPurgeDue: true, archivedZxid: 3 }, expired],
  ['a shortage takes unarchived logs after the files for an undo', { ...onBoth, archivedZxid: 2 }, `snapshot.2, ${undo}, log.2`],
  ['unarchived logs do not fill the volume without early purging', { ...onBoth, ...scheduled, isPurgeDue: true, archivedZxid: 2 }, `snapshot.2, ${undo}, log.2`],
  ['a default purge keeps inherited files', { isPurgeDue: true }, expired, `${ledger} ${inherited}`],
  ['a requested purge takes inherited files', { retention: { ...retention, isPurgeRequested: true } }, 'snapshot.0 snapshot.1 log.0 log.1', inherited],
  ['a shortage takes the oldest inherited files first, before retained ones', short({ urgency: 'own' }), `${expired}, snapshot.0 log.0, snapshot.1 log.1, snapshot.3 log.3`, `${ledger} ${inherited}`],
  ['without purging, inherited files stay in a shortage', { ...short(), ...off }, '', inherited],
  ['a damaged member keeps inherited files', { ...short(), data: 'damaged', activity: 'stopped' }, '', inherited],
  ['a shortage takes the least valuable first', short({ urgency: 'own' }), allButTwo],
  ['a critical shortage takes the last fallback', short(), `${allButTwo}, snapshot.4 log.4`],
  ['the last fallback stays while damage is unrepaired', { ...short(), hasOpenFinding: true }, allButTwo],
  ['a small replica leaves the retained files to the larger ones', short({ urgency: 'shared' }), `${expired}, ${undo}`],
  ['nothing goes for a shortage that it cannot end', short({ bytesMin: 6 }), ''],
  ['a shortage that it can just end counts', short({ bytesMin: 5 }), expired],
  ['a full log volume costs no file that frees only the other', short({ volume: 'log', bytesMin: 0 }), '', 'snapshot.1 snapshot.2 log.1 damaged.1.snapshot.1'],
  ['logs with values of the journal go last', { ...short({ volume: 'log' }), lentZxid: 2 }, 'snapshot.2, snapshot.3, snapshot.4, log.2 log.3 log.4', ledger],
  ['without purging, only derived files go', { ...short(), ...off, isPurgeDue: true }, undo],
  ['without early purging, only derived files go', { ...short(), retention: { ...retention, purgeSizeBytes: 0 } }, undo],
  ['a damaged member without a leader keeps everything', { ...short(), data: 'damaged', isPurgeDue: true, ownZxidMax: 0 }, ''],
  ['a damaged member whose write has failed loses derived files', { ...short(), data: 'damaged', activity: 'stopped' }, `snapshot.6.tmp, ${undo}, segment.1`],
  ['a member makes room for its repair', { ...short(), data: 'repairing', activity: 'stopped' }, `snapshot.6.tmp, ${allButTwo}, snapshot.4 log.4, segment.1`],
  ['a stopped server keeps two snapshots', { ...short(), activity: 'stopped' }, `snapshot.6.tmp, ${allButTwo}, segment.1`],
  ['a dispute puts off the purge', { data: 'disputed', isPurgeDue: true }, ''],
  ['a dispute keeps the retained files in a shortage', { ...short(), data: 'disputed' }, `${expired}, ${undo}`],
  ['nothing goes from a history that is changing', { ...short(), data: 'changing', isPurgeDue: true }, ''],
  ['a removal that fails does not hold up the others', { ...short({ urgency: 'shared' }), postponed: ['expired'] }, undo],
  ['files for an undo that are ahead of the tree go', { ownZxidMax: 0 }, undo],
  ['files for an undo that are level with the tree stay', { ownZxidMax: 1 }, ''],
  ['files for an undo go when the journal has moved on', { journal: { ...journal, beginZxid: 2 } }, undo],
  ['they stay while a peer may extend the journal', { journal: { ...journal, beginZxid: 2, hasGap: true } }, ''],
  ['a history that is turned off takes its files along', { journal: 'off' }, `${undo} segment.1`],
  ['the files of two repairs are kept, however many repairs keep nothing', {}, 'damaged.4, damaged.1.log.1', repairs],
  ['without purging, the files of all repairs are kept', off, 'damaged.4', repairs],
  ['a store keeps the log of its newest marked checkpoint', { ...short(), isStored: true }, `${expired}, snapshot.3 log.3 checkpoint.3`, stored],
  ['an export that may not be open yet stays', { ...short(), nowMs: 1 }, '', 'export/snapshot.1'],
  ['an export that is being written stays', { activity: 'saving' }, '', 'export/snapshot.1.tmp'],
  ['replaced and abandoned exports go', {}, 'snapshot.1, snapshot.3.tmp', 'export/snapshot.1 export/snapshot.2 export/snapshot.3.tmp'],
  ['only the store of the last repair stays', {}, 'damaged.1', 'store/damaged.1 store/damaged.2'],
  ['a store that has lost its markers outlasts purges and repairs', { isPurgeDue: true }, '', 'store/unmarked.1 store/damaged.1'],
  ['a store that has lost its markers goes in a shortage', short(), 'unmarked.1', 'store/unmarked.1'],
  ['all replaced stores stay during a dispute', { data: 'disputed' }, '', 'store/damaged.1 store/damaged.2'],
  ['logs for an undo that exceed their limit go with the oldest base', { undoExcess: 'logs' }, 'snapshot.0, snapshot.1', 'undo-1/snapshot.0 undo-1/snapshot.1'],
  ['an older export goes', short(), 'snapshot.1', 'export/snapshot.1'],
]
for (const [what, situation, expected, files = usual] of rows)
  test(what, () => assert.equal(removed(files, situation), expected))

test('the inventory finds the logs and snapshots that recovery finds', () => {
  const piece = fc.constantFrom(
    '.',
    '1',
    'A',
    'fffffffffffff',
    '.gz',
    '.snappy',
    '.tmp',
    '-',
    'x',
    '\n',
  )
  const name = fc.tuple(
    fc.constantFrom('log.', 'snapshot.', 'log'),
    fc.array(piece, { maxLength: 3 }),
  )
  const property = fc.property(name, (pieces) => {
    const disk = new MemoryDisk()
    disk.install(`/d/version-2/${pieces.flat().join('')}`, new Uint8Array(1))
    const files = ofKind(listFiles(disk, { dataDir: '/d', dataLogDir: '/d' }), 'log', 'snapshot')
    const expected = [...listLogs(disk, '/d/version-2'), ...listSnapshots(disk, '/d/version-2')]
    assert.deepEqual(
      files.map(({ zxid }) => zxid),
      expected.map(({ zxid }) => zxid),
    )
  })
  fc.assert(property, { seed: 1, numRuns: 1_000 })
})
