/** Programs that compiled with an earlier release still compile. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { packagesAt } from '../../harness/earlier-release.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runProgram } from '../../harness/run-program.ts'
import { commitsByRelease, type Release } from './differences.ts'
import { typeChanges } from './type-changes.ts'

const acceptedByRelease: Readonly<Record<Release, readonly string[]>> = {
  '0.5.0': [
    // These types are not exported. They describe what one part of a server passes to another.
    'ConnectionHost.backlogGrew is missing',
    'ConnectionHost.requestTurnEnd is required',
    'ConnectionHost.scheduleFlush is missing',
    'DeferredRequest.isOverLimit is missing',
    'OptionalModules.Backups is missing',
    'SharedResources.admission is missing',
    'SharedResources.buffers is missing',
    'SharedResources.front is required',
    'SharedResources.traffic is missing',
    'SharedResources.watchTable is required',
    // Only a server can construct its operations, which hold instances of private classes.
    'ServerOperations.admission.counters.denied is required',
    // The tree is the caller, and a recorder may ignore the argument.
    'TxnRecorder.txnStarting needs more arguments',
  ],
  '0.6.0': [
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
  '0.7.0': [],
}

for (const [release, commit] of Object.entries(commitsByRelease))
  test(`the public types of ${release} have lost no member, and gained no required one`, async () => {
    const changes = typeChanges({
      before: await packagesAt(commit),
      after: join(repositoryRoot, 'packages'),
    })
    assert.deepEqual(changes, acceptedByRelease[release as Release].toSorted())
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
