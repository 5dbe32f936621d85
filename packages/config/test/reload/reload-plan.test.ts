import assert from 'node:assert/strict'
import { it } from 'node:test'
import { configKeys } from '../../src/keys/config-keys.ts'
import { liveConfigOf } from '../../src/reload/live-config.ts'
import { planReload, type SettingChange } from '../../src/reload/reload-plan.ts'
import { type ConfigSources, resolveState } from '../../src/server-config.ts'
import { Settings } from '../../src/settings/settings.ts'
import { minimal } from '../config-fixture.ts'

const readFile = (path: string) => (path === '/d/myid' ? '1' : undefined)

function stateOf(lines: string, more: Partial<ConfigSources> = {}) {
  return resolveState({ file: { path: '/c/zoo.cfg', text: minimal + lines }, readFile, ...more })
    .state
}

function plan(before: string, after: string, more: Partial<ConfigSources> = {}) {
  return planReload(
    { running: stateOf(before, more), read: structuredClone(stateOf(after, more)) },
    undefined,
  )
}

function text(changes: readonly SettingChange[]) {
  return changes.map(({ key, from, to }) => `${key} ${from} ${to}`).join('; ')
}

it('marks exactly the keys that the live configuration reads', () => {
  const settings = Settings.of(stateOf('quorate.backup.dir=/b').assignmentByName.values())
  liveConfigOf(settings)
  // The minimal file, and the keys that add words to the whitelist.
  const others = /^(?:clientPort|dataDir|readonlymode\.enabled|quorate\.keeperApi)$/
  assert.deepEqual(
    settings
      .effective(false)
      .map(({ name }) => name)
      .filter((name) => !others.test(name)),
    configKeys.filter(({ isReloadable }) => isReloadable).map(({ name }) => name),
  )
})

it('applies a change once, and lists one that needs a restart until it is undone', () => {
  const lines = 'tickTime=500\nmaxCnxns=5'
  const first = plan('maxClientCnxns=7', lines)
  assert.equal(text(first.applied), 'maxClientCnxns 7 60; maxCnxns 0 5')
  const second = planReload({ running: first.state, read: stateOf(lines) }, undefined)
  assert.deepEqual(second.applied, [])
  assert.equal(text(second.needsRestart), 'tickTime 3000 500')
  assert.deepEqual(
    planReload({ running: second.state, read: stateOf('') }, undefined).needsRestart,
    [],
  )
})

it('ignores spellings, explicit defaults and keys without effect', () => {
  const { applied, needsRestart } = plan(
    'maxCnxns=5',
    'zookeeper.maxCnxns=5 # five\ntickTime=3000\nflushDelay=9\ninitLimit=4',
  )
  assert.deepEqual([...applied, ...needsRestart], [])
})

it('keeps the precedence of flags and properties, and warns of an overridden line', () => {
  const flags = [{ name: 'quorate.logLevel', value: 'warn', origin: '--log-level' }]
  const { applied, warnings } = plan('maxCnxns=5', 'quorate.logLevel=debug', {
    flags,
    environment: { JVMFLAGS: '-Dzookeeper.maxCnxns=9' },
  })
  assert.equal(text(applied), 'maxCnxns 5 9')
  assert.match(warnings.join(), /^--log-level.* overrides debug/)
})

it('lets no key that needs a restart add words to the whitelist', () => {
  const { state } = plan('', 'readonlymode.enabled=true\n4lw.commands.whitelist=ruok')
  assert.deepEqual(state.live.fourLetterWords, new Set(['ruok', 'srvr']))
})

it('needs a restart to turn the change history on or off', () => {
  const off = 'quorate.history.maxSizeMb=0\nquorate.history.maxAge=0'
  for (const { applied, needsRestart } of [plan('', off), plan(off, '')])
    assert.deepEqual([applied.length, needsRestart.length], [0, 2])
})

it('refuses a malformed value, unless the server has started with it', () => {
  assert.throws(() => plan('maxCnxns=5', 'maxCnxns=5k'), /maxCnxns=5k is not valid\. Expected/)
  assert.equal(plan('preAllocSize=64M', 'maxCnxns=5\npreAllocSize=64M').applied.length, 1)
  assert.throws(() => plan('', 'quorate.backup.dir=s3://user:word@bucket'), /is a URL \(s3:\/\/\)/)
})

it('does not return a key to its default because it is now misspelt', () => {
  const kept = 'autopurge.snapRetainCount=50'
  const misspelt = 'autopurge.snapRetainCont=60'
  assert.throws(() => plan(kept, misspelt), /snapRetainCount is no longer set.*snapRetainCont/)
  assert.equal(plan(kept, `${kept}\n${misspelt}`).warnings.length, 1)
  assert.equal(plan(`${kept}\n${misspelt}`, misspelt).applied.length, 1)
})

it('reports a changed secret without its values', () => {
  const key = 'DigestAuthenticationProvider.superDigest'
  assert.equal(text(plan(`${key}=a:one`, `${key}=a:two`).needsRestart), `${key} <hidden> <hidden>`)
})

it('reports an edited server line', () => {
  const lines = 'initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\n'
  assert.equal(
    text(plan(lines, `${lines}server.3=c:1:2`).needsRestart),
    'server.3 null c:1:2:participant',
  )
})
