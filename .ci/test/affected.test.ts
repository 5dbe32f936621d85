import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { scratchDirectory } from '../../harness/scratch.ts'
import { exists, readText, rootDirectory } from '../../scripts/repository.ts'
import { affectedSuites, changedFiles } from '../affected.ts'
import { Draw } from '../draw.ts'
import { ImportGraph } from '../imports.ts'
import { pathsBySuite } from '../paths.ts'
import { allSuites } from '../suites.ts'

const suites = allSuites(new Draw('test')).filter(({ stage }) => stage === 'affected')
const graph = new ImportGraph()

function affectedBy(...files: string[]): string[] {
  for (const file of files) assert.ok(exists(file), file)
  return affectedSuites(suites, files, graph).map(({ name }) => name)
}

test('a changed test selects only its own suite', () => {
  assert.deepEqual(affectedBy('interop/traces/traces.test.ts'), ['interop/traces'])
  assert.deepEqual(affectedBy('packages/cli/test/restore/unsaved-data.slow.test.ts'), [
    'slow/restore',
  ])
})

test('a source file selects the slow suites that load it, and the suites that list its folder', () => {
  const names = affectedBy('packages/server/src/features/tracing/txn-timer.ts')
  assert.match(names[0], /^slow\/(server|files)$/)
  for (const name of ['slow/server', 'slow/admin', 'interop/traces'])
    assert.ok(names.includes(name))
  for (const name of ['slow/seeds', 'interop/console']) assert.ok(!names.includes(name))
})

test('a helper selects the suites that import it', () => {
  const names = affectedBy('harness/minio.ts')
  assert.ok(names.includes('interop/bucket') && !names.includes('interop/client'))
})

test('a deleted helper selects the suites that still import it', () => {
  const folder = relative(rootDirectory, scratchDirectory('deleted'))
  const file = join(folder, 'sample.test.ts')
  writeFileSync(join(rootDirectory, file), "import { load } from './deleted.ts'")
  const suite = { ...suites[0], name: 'sample', files: [file] }
  assert.deepEqual(affectedSuites([suite], [join(folder, 'deleted.ts')], graph), [suite])
  assert.deepEqual(affectedSuites([suite], [join(folder, 'unrelated.ts')], graph), [])
})

test('a program selects the suites whose tests start it', () => {
  assert.deepEqual(affectedBy('interop/security/handshake-burst.ts'), ['interop/timing'])
  assert.ok(affectedBy('harness/slow-disk.c').includes('interop/stalls'))
  assert.ok(affectedBy('packages/cli/src/main.ts').includes('slow/launch'))
})

test('the imports lead to all code of the harness and of the tests of the whole system', () => {
  const tests = allSuites(new Draw('test')).flatMap((suite) => suite.entries ?? suite.files ?? [])
  const reached = graph.distancesFrom([...tests, 'interop/main.ts'], () => true)
  const unreached = globSync('{harness,interop}/**/*.ts').filter((file) => !reached.has(file))
  const code = /^(?:export )?(?:async|await|class|const|function) /m
  assert.deepEqual(
    unreached.filter((file) => code.test(readText(file))),
    [],
    'Name each of these by one quoted path, or delete it.',
  )
})

test('a page selects only the suites that run its examples or commands', () => {
  assert.deepEqual(affectedBy('docs/internals/architecture.md'), ['slow/examples'])
  assert.ok(affectedBy('docs/guides/migrate-from-apache.md').includes('long/migration'))
})

test('the lock file selects every suite but the soak', () => {
  const names = affectedBy('package-lock.json')
  assert.deepEqual(
    suites.map(({ name }) => name).filter((name) => !names.includes(name)),
    ['long/soak'],
  )
})

test('every suite that is not a slow one lists its paths, and all of them exist', () => {
  const names = suites
    .map(({ name }) => name)
    .filter((name) => name in pathsBySuite || !name.startsWith('slow/'))
  assert.deepEqual(Object.keys(pathsBySuite).toSorted(), names.toSorted())
  const paths = Object.values(pathsBySuite).flat()
  assert.deepEqual([...new Set(paths.filter((path) => !exists(path)))], [])
})

test('every file of the source selects a suite of real processes', () => {
  // These list exports, only measure, or are the simulator.
  const exempt = /\/(?:bench\/|simulat(?:or|e)\/|src\/index\.ts$)/
  const real = suites.filter(({ command }) => /\binterop\//.test(command))
  const files = globSync('packages/*/src/**/*.{ts,tsx}').filter((file) => !exempt.test(file))
  const selects = (file: string) =>
    real.some((it) => affectedSuites([it], [file], graph).length > 0)
  assert.deepEqual(
    files.filter((file) => !selects(file)),
    [],
  )
})

test('a file beside the listed folders selects the suites of those folders', () => {
  for (const [file, neighbour] of [
    ['replica/src/client-service.ts', 'replica/src/requests/request-router.ts'],
    ['replica/src/driver-port.ts', 'replica/src/member/held-link.ts'],
    ['tree/src/tree.ts', 'tree/src/store/node-store.ts'],
    ['tree/src/tree.ts', 'tree/src/outcomes/outcome-table.ts'],
    ['replica/src/persistence/disk-ledger.ts', 'replica/src/persistence/damage'],
    ['server/src/server.ts', 'server/src/features/tracing/txn-timer.ts'],
  ]) {
    const names = affectedBy(`packages/${file}`)
    const expected = affectedBy(`packages/${neighbour}`).filter((name) => name in pathsBySuite)
    assert.ok(
      expected.some((name) => name.startsWith('interop/')),
      neighbour,
    )
    assert.deepEqual(
      expected.filter((name) => !names.includes(name)),
      [],
      file,
    )
  }
})

test('a file in another folder or package does not count as beside', () => {
  for (const file of ['tree/src/store/node-store.ts', 'log/src/log-error.ts'])
    assert.ok(!affectedBy(`packages/${file}`).includes('interop/cuts'), file)
})

test('the messages between servers select the rolling upgrade', () => {
  const questions = globSync('packages/server/src/**/*.ts').filter((file) =>
    /\bquestions: |peer-questions\.ts/.test(readText(file)),
  )
  assert.ok(questions.length > 3)
  const others = [
    'cluster/src/join/messages.ts',
    'cluster/src/peer-proof/proof-lines.ts',
    'consensus/src/replication/network/messages.ts',
    'partition/src/channel/messages.ts',
    'partition/src/hosting/links/preamble.ts',
    'partition/src/model/commands.ts',
    'protocol/src/peer/notification.ts',
    'replica/src/change-streams/peers/member-link.ts',
    'server/src/ensemble/peer-questions.ts',
    'server/src/join/join-endpoint.ts',
  ].map((file) => `packages/${file}`)
  assert.deepEqual(
    [...questions, ...others].filter((file) => !affectedBy(file).includes('long/upgrade')),
    [],
  )
  assert.ok(!affectedBy('packages/cli/src/shell/words.ts').includes('long/upgrade'))
})

test('the changes include deleted, uncommitted and new files, but not those of the other branch', () => {
  const root = scratchDirectory('changes')
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd: root,
    })
  const commit = (...files: string[]) => {
    for (const file of files) writeFileSync(join(root, file), file)
    git('add', '.')
    git('commit', '-q', '--no-gpg-sign', '-m', 'test')
  }
  git('init', '-q', '-b', 'main')
  commit('kept', 'deleted')
  git('branch', 'topic')
  commit('on-main')
  git('checkout', '-q', 'topic')
  commit('committed')
  rmSync(join(root, 'deleted'))
  writeFileSync(join(root, 'new file'), '')
  assert.deepEqual(changedFiles('main', root), ['committed', 'deleted', 'new file'])
  assert.throws(() => changedFiles('absent', root), /Cannot list the changes since "absent"/)
})
