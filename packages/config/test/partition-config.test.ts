import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveLines, warningsOf } from './config-fixture.ts'

const partitioned = 'quorate.partitions=/tenants/*\n'

it('partitioning is off without patterns, and its other keys are then reported as inert', () => {
  const resolved = resolveLines('quorate.partitions=\nquorate.partitions.groups=2')
  assert.equal(resolved.config.partitions, undefined)
  assert.match(warningsOf(resolved), /quorate\.partitions\.groups.*quorate\.partitions is not set/)
})

it('patterns are sorted, and the number of groups is automatic by default', () => {
  const { partitions } = resolveLines('quorate.partitions=/t/* , /a/x-*, /t/*').config
  assert.deepEqual([partitions?.patterns, partitions?.groups], [['/a/x-*', '/t/*'], 'auto'])
  assert.equal(
    resolveLines(`${partitioned}quorate.partitions.groups=4`).config.partitions?.groups,
    4,
  )
})

it('the use of threads is left to the server unless it is set', () => {
  const choices = ['auto', 'true', 'False'].map(
    (text) => resolveLines(`${partitioned}quorate.partitions.threads=${text}`).config.partitions,
  )
  assert.deepEqual(
    choices.map((choice) => choice?.hasThreads),
    [undefined, true, false],
  )
})

it('an invalid pattern, number of groups or choice of threads is refused with its line', () => {
  const messageByLine = {
    'quorate.partitions=tenants/*': /line 4.*does not start with \//,
    'quorate.partitions=/a/*,/a/b/*': /line 4.*could lie inside/,
    'quorate.partitions.groups=many': /line 4.*auto, or a number/,
    'quorate.partitions.threads=4': /line 4.*auto, true or false/,
    'quorate.partitions.groups=65': /line 4.*from 0 to 64/,
  }
  for (const [line, message] of Object.entries(messageByLine))
    assert.throws(() => resolveLines(partitioned + line), { code: 'CONFIG_VALUE_INVALID', message })
})

const servers = [1, 2, 3].map((id) => `server.${id}=h${id}:2888:3888\n`).join('')
const ensemble = `${partitioned}initLimit=5\nsyncLimit=2\n${servers}`
const files = { '/d/myid': '1' }

it('read-only mode is turned off with a warning', () => {
  const resolved = resolveLines(`${ensemble}readonlymode.enabled=true`, { files })
  assert.equal(resolved.config.ensemble?.isReadOnlyModeEnabled, false)
  assert.match(warningsOf(resolved), /readonlymode\.enabled.*has no effect.*partitioned/)
})

it('settings that cannot work with partitioning are refused with the reason', () => {
  const unsupported = [
    'localSessionsEnabled=true',
    'observerMasterPort=2191',
    'group.1=1:2:3\nweight.1=2',
  ]
  assert.notEqual(resolveLines(ensemble, { files }).config.partitions, undefined)
  for (const lines of unsupported)
    assert.throws(() => resolveLines(ensemble + lines, { files }), {
      code: 'CONFIG_UNSUPPORTED',
      message: /cannot be combined with quorate\.partitions, because/,
    })
})
