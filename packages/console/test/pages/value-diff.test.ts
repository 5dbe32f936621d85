import assert from 'node:assert/strict'
import { it } from 'node:test'
import { diffValues } from '../../src/pages/tree/history/value-diff.ts'

const signs = { same: ' ', removed: '-', added: '+', skipped: '@' }

function diff(texts: readonly [string, string]): string[] {
  const encoder = new TextEncoder()
  const { summary, lines } = diffValues([encoder.encode(texts[0]), encoder.encode(texts[1])])
  return [summary, ...lines.map(({ kind, text }) => signs[kind] + text)]
}

it('shows changed lines with their context, and counts the others', () => {
  const lines = Array.from({ length: 20 }, (_, index) => `l${index}`)
  assert.deepEqual(diff([lines.join('\n'), lines.with(4, 'new').join('\n')]), [
    '1 line removed, 1 line added.',
    ...' l0, l1, l2, l3,-l4,+new, l5, l6, l7,@12 unchanged lines'.split(','),
  ])
  assert.deepEqual(diff(['', 'a']), ['0 lines removed, 1 line added.', '+a'])
  assert.deepEqual(diff(['a', 'a']), ['The values are equal.'])
})

it('compares JSON by members, without hiding a digit or a change of white space', () => {
  assert.deepEqual(
    diff(['{"a":1,"b":9007199254740993}', '{"a":1,"b":9007199254740992}']).slice(1),
    [' {', '   "a": 1,', '-  "b": 9007199254740993', '+  "b": 9007199254740992', ' }'],
  )
  assert.deepEqual(diff(['[1]', '[ 1]']).slice(1), ['-[1]', '+[ 1]'])
  assert.deepEqual(diff(['a', 'a\n']).slice(1), [' a', '+'])
})

it('summarizes binary, huge and rewritten values by their first difference', () => {
  const [summary, removed, added] = diff([`${'\0'.repeat(17)}a`, `${'\0'.repeat(17)}bc`])
  assert.equal(summary, 'Binary data: 18 B before, 19 B after. The first difference is at byte 17.')
  assert.match(`${removed}${added}`, /^-000010 {2}00 61 .*\+000010 {2}00 62 63 /)
  const long = 'x'.repeat(1_100_000)
  assert.match(diff([long, `${long}y`])[0], /^Too large .* at byte 1,100,000\.$/)
  assert.match(diff([long.slice(900_000), 'y'])[0], /^Too much has changed/)
  assert.match(diff(['a\n'.repeat(5000), 'b\n'.repeat(5000)])[0], /^Too much has changed/)
})
