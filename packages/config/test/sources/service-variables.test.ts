import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { withServiceDefaults } from '../../src/sources/service-defaults.ts'

type Variables = Readonly<Record<string, string>>

/** @param passed what systemd has given the process */
function inUnit(text: string, passed: Variables = {}) {
  const files = new Map([
    ['/u/defaults', text],
    ['/more', 'AWS_KEY=plum'],
  ])
  const given = { QUORATE_UNIT_DIRECTORY: '/u', ...passed }
  const { environment, notices } = withServiceDefaults(given, undefined, (path) => files.get(path))
  return { environment, warnings: notices.map(({ message }) => message).join('\n') }
}

for (const text of [
  'export AWS_KEY=plum',
  '\texport  AWS_KEY="plum" # why\r\n',
  "export OTEL_A=1 AWS_KEY='plum'",
  'export "AWS_KEY=plum"',
  'export A=pl; export AWS_KEY=${A}um',
  'declare -x AWS_KEY=plum',
  ': ${AWS_KEY:=plum}',
  '. /more',
])
  it(`the server sets and names the variable of ${JSON.stringify(text)}`, () => {
    const { environment, warnings } = inUnit(text)
    assert.equal(environment['AWS_KEY'], 'plum')
    assert.match(warnings, /line 1: .* has set AWS_KEY/)
    assert.doesNotMatch(warnings, /plum/)
  })

const named: readonly (readonly [text: string, passed: Variables, warning: RegExp])[] = [
  ['Environment=AWS_KEY=plum', { Environment: 'AWS_KEY=plum' }, /line 1: .* not set AWS_KEY here/],
  ['Environment="A=plum" "B_C=plum"', { Environment: 'A=plumB_C=plum' }, /not set A, B_C here/],
  ['#\nLimitNOFILE=plum', { LimitNOFILE: 'plum' }, /line 2: LimitNOFILE is only a variable/],
  ['dataDir=/plum', { dataDir: '/plum' }, /line 1: dataDir is only a variable/],
  ['A=1\nexport A=plum', { A: '1' }, /line 2: A does not get the value/],
  ['export A=plum', { A: 'unit' }, /line 1: this change of A is ignored/],
  ['unset A', { A: 'plum' }, /line 1: this change of A is ignored/],
  ['export A=$(cat plum)', {}, /line 1: this change of A is ignored/],
  ['true && export A=plum', {}, /line 1: this change of A is ignored/],
  ['export NODE_OPTIONS=plum', {}, /line 1: this change of NODE_OPTIONS is ignored/],
  ['A=plum # why', { A: 'plum # why' }, /line 1: A does not get the value/],
  ['A=$plum', { A: '$plum' }, /line 1: A does not get the value/],
  ['A=1 AWS_KEY=plum', { A: '1 AWS_KEY=plum' }, /line 1: .* part of the value of A\./],
  ['A=plum', {}, /line 1: systemd has not passed this value of A\./],
  ['JVMFLAGS=-Dplum', {}, /line 1: systemd has not passed this value of JVMFLAGS\./],
  ['export AWS_KEY plum', {}, /line 1: AWS_KEY is exported without a value/],
  ['export AWS_KEY = plum', {}, /line 1: skipped/],
  ['set AWS_KEY=plum', {}, /line 1: skipped/],
  ['$Env:AWS_KEY="plum"', {}, /line 1: skipped/],
]
for (const [text, passed, warning] of named)
  it(`${JSON.stringify(text)} changes nothing, and is named without its value`, () => {
    const { environment, warnings } = inUnit(text, passed)
    assert.deepEqual(environment, { QUORATE_UNIT_DIRECTORY: '/u', ...passed })
    assert.match(warnings, warning)
    assert.doesNotMatch(warnings, /plum/)
  })

const working: readonly (readonly [text: string, passed: Variables])[] = [
  ['# export A=1\r\n; B=2\r\n\r\n A = a b \r\n', { A: 'a b' }],
  ['A=\'a #b $c D_E=f\'\nB="x\ny"', { A: 'a #b $c D_E=f', B: 'x\ny' }],
  ['A=pa$word#1==\nexport A', { A: 'pa$word#1==' }],
  [
    'set -a\nhttps_proxy=http://proxy\nNODE_OPTIONS=',
    { https_proxy: 'http://proxy', NODE_OPTIONS: '' },
  ],
  ['OTEL_RESOURCE_ATTRIBUTES=a=1, b=2', { OTEL_RESOURCE_ATTRIBUTES: 'a=1, b=2' }],
]
for (const [text, passed] of working)
  it(`${JSON.stringify(text)} causes no warning`, () => {
    assert.equal(inUnit(text, passed).warnings, '')
  })

it('a server that is started by hand gets the variables that its shell lacks', () => {
  const text = 'A=file\nB=file\nexport C=file'
  const { environment } = withServiceDefaults({ A: 'shell' }, '/etc/quorate/zoo.cfg', () => text)
  assert.deepEqual(environment, { A: 'shell', B: 'file', C: 'file' })
})

it('no text of the file changes a variable that systemd has passed, or reveals its value', () => {
  const unit = fc.constantFrom(
    ...'"\'\\\n$#;`({} ='.split(''),
    '\nA=',
    '\nexport A=',
    '\nexport B=',
    '\nunset A',
    '$A',
  )
  const property = fc.property(fc.string({ unit }), fc.string({ unit }), (before, after) => {
    const { environment, warnings } = inUnit(`${before}\nA=plum\n${after}`, { A: 'plum' })
    assert.equal(environment['A'], 'plum')
    assert.doesNotMatch(warnings, /plum/)
    assert.ok(!environment['B']?.includes('\0'))
  })
  fc.assert(property, { seed: 1, numRuns: 1_000 })
})
