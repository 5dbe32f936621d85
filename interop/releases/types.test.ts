/** Programs that compiled with an earlier release still compile. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { packagesAt } from '../../harness/earlier-release.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { type ComparedRelease, comparedReleases } from './differences.ts'
import { commitsByVersion } from './release-table.ts'
import { typeChanges } from './type-changes.ts'

/** The class is exported only as a type, so no program can call its constructor. */
const takenItem = 'TakenItem(lock) has another type'

/** The constructor is private. Programs call `Server.start`. */
const privateConstructor = [
  'Server takes fewer arguments',
  'Server(lock) has another type',
  'Server(options) has another type',
  'Server(security) has another type',
]

/** No change is accepted for a release without an entry. */
const acceptedByRelease: Readonly<Partial<Record<ComparedRelease, readonly string[]>>> = {
  '0.5.0': [
    takenItem,
    ...privateConstructor,
    // These classes have been renamed. They are not exported, and have private fields, so no program can name or make one.
    'Preparer(quotas) has another type',
    'ServerDiagnosis.sessions has another type',
    // These types are not exported. They describe what one part of a server passes to another.
    'ConnectionHost.backlogGrew is missing',
    'ConnectionHost.requestTurnEnd is required',
    'ConnectionHost.scheduleFlush is missing',
    'DeferredRequest.isOverLimit is missing',
    'SharedResources.admission is missing',
    'SharedResources.buffers is missing',
    'SharedResources.front is required',
    'SharedResources.traffic is missing',
    'SharedResources.watchTable is required',
    // Only a server can construct its operations, which hold instances of private classes.
    'ServerOperations.admission.counters.denied is required',
    // They take the base class `FrontConnection`. An implementation for 0.5.0 still compiles, as `typed-program.ts` shows.
    'ConnectionHost.eventSent(connection) has another type',
    'ConnectionHost.outputAppeared(connection) has another type',
    'ConnectionHost.outputGrew(connection) has another type',
    'ServiceObserver.requestSlow(connection) has another type',
    // The tree is the caller, and a recorder may ignore the argument.
    'TxnRecorder.txnStarting needs more arguments',
  ],
  '0.6.0': [
    takenItem,
    ...privateConstructor,
    // This class has been renamed. It is not exported, and has private fields, so no program can name or make one.
    'ConnectionHost.*.leases has another type',
    'FrontHost.leases has another type',
    // An index signature covers it, as `typed-program.ts` shows.
    'Calls.readSubtreeHistory is missing',
    // Programs for 0.5.0 leave these out, and no function returns this type.
    'JournalSettings.heavyBytesPerSecond is optional',
    'JournalSettings.logHoldMs is optional',
    'JournalSettings.referredBytesMin is optional',
    // Only a server can construct this state, which holds instances of private classes.
    'Reading.access.lastLogins is required',
    'Reading.access.loginFailed is required',
    'Reading.access.recordingSinceMs is required',
    'Reading.access.usesKerberos is required',
  ],
  '0.7.0': [takenItem, ...privateConstructor],
  '0.8.0': [
    takenItem,
    ...privateConstructor,
    // Only the unsupported `tracer` members reach this type. Traces must not contain session IDs.
    'TracedClient.remotePort is required',
    'TracedClient.sessionId is missing',
  ],
}

for (const release of comparedReleases)
  test(`the public types of ${release} have changed only in compatible ways`, async () => {
    const changes = typeChanges({
      before: await packagesAt(commitsByVersion[release]),
      after: join(repositoryRoot, 'packages'),
    })
    assert.deepEqual(changes, acceptedByRelease[release]?.toSorted() ?? [])
  })

/** @returns a `packages` directory with one package, which has these declarations */
function packagesWith(declarations: readonly string[]): string {
  const packages = scratchDirectory('types')
  const manifest = { name: 'sample', type: 'module', exports: { '.': { source: './index.ts' } } }
  mkdirSync(join(packages, 'sample'))
  writeFileSync(join(packages, 'sample/package.json'), JSON.stringify(manifest))
  const source = declarations.map((each) => `export declare ${each}\n`).join('')
  writeFileSync(join(packages, 'sample/index.ts'), source)
  return packages
}

function changesOf(pairs: readonly (readonly [before: string, after: string])[]): string[] {
  return typeChanges({
    before: packagesWith(pairs.map(([before]) => before)),
    after: packagesWith(pairs.map(([, after]) => after)),
  })
}

test('the comparison reports changed types of parameters, options and results', () => {
  const changes = changesOf([
    [
      'class Job { constructor(admit?: Promise<void>) }',
      'class Job { constructor(admit?: () => Promise<void>) }',
    ],
    ['interface Options { ms?: number }', 'interface Options { ms?: string }'],
    ['function count(): number', 'function count(): number | undefined'],
    ['function keep<T>(value: T): T', 'function keep<T extends object>(value: T): T'],
    ['function list(paths: string[]): void', 'function list(paths: number[]): void'],
    ["function open(mode: 'r' | 'w'): void", "function open(mode: 'r'): void"],
    ['function stop(force?: boolean): void', 'function stop(): void'],
    ['function wait(ms: number): void', 'function wait(ms: { value: number }): void'],
  ])
  assert.deepEqual(changes, [
    'Job(admit) has another type',
    'Options.ms has another type',
    'count() has another type',
    'keep<T> has another constraint',
    'list(paths) has another type',
    'open(mode) has another type',
    'stop takes fewer arguments',
    'wait(ms) has another type',
  ])
})

test('the comparison accepts wider parameters, new overloads and new members of unions', () => {
  const changes = changesOf([
    [
      'class Job { constructor(admit?: Promise<void>) }',
      'class Job { constructor(admit?: () => void); constructor(admit?: Promise<void>) }',
    ],
    ['function list(paths: string[]): void', 'function list(paths: Iterable<string>): number'],
    ["function open(mode: 'r'): void", "function open(mode: 'r' | 'w', size?: number): void"],
    ['function keep<T extends string>(value: T): T', 'function keep<T>(value: T): T'],
    ["function role(): 'leader'", "function role(): 'leader' | 'observer'"],
  ])
  assert.deepEqual(changes, [])
})

test('uses of types from each release compile with the built declarations', async () => {
  const flags = '--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext'
  const { status, output } = await runProgram({
    command: join(repositoryRoot, 'node_modules/.bin/tsc'),
    args: [...flags.split(' '), join(import.meta.dirname, 'typed-program.ts')],
    timeoutMs: 120_000,
  })
  assert.equal(status, 0, output)
})
