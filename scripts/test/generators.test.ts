import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decisionRecord } from '../generate-adr-index.ts'
import { errorCodeFamilies } from '../generate-errors.ts'
import { replaceRegion } from '../generated-region.ts'
import { codeLineCount } from '../source-lines.ts'

test('a union of error codes gives its members with their comments', () => {
  const source = `
/** Not a member. */
export type DoorErrorCode =
  /** The door is shut. */
  | 'DOOR_SHUT'
  /** The door
   * is {@link open}. */
  | 'DOOR_OPEN'

export type Other = 'x'
`
  assert.deepEqual(errorCodeFamilies('door.ts', source), [
    {
      name: 'DoorErrorCode',
      file: 'door.ts',
      entries: [
        { code: 'DOOR_SHUT', meaning: 'The door is shut.' },
        { code: 'DOOR_OPEN', meaning: 'The door is `open`.' },
      ],
    },
  ])
})

test('a region is replaced and the rest of the page stays', () => {
  const page = 'a\n<!-- generated: x -->\nold\n<!-- end of the generated part -->\nb\n'
  const once = replaceRegion(page, 'x', 'new')
  assert.equal(once, 'a\n<!-- generated: x -->\n\nnew\n\n<!-- end of the generated part -->\nb\n')
  assert.equal(replaceRegion(once, 'x', 'new'), once)
  assert.throws(() => replaceRegion(page, 'y', 'new'), /lacks the region/)
})

test('a decision record needs a title and a status', () => {
  const record = decisionRecord('docs/adr/0001-x.md', '# 0001 Packages\n\nStatus: accepted\n')
  assert.deepEqual(record, {
    file: 'docs/adr/0001-x.md',
    title: '0001 Packages',
    status: 'accepted',
  })
  assert.throws(() => decisionRecord('x.md', '# Packages\n'), /lacks a title/)
})

test('blank lines and comments are not lines of code', () => {
  assert.equal(codeLineCount('/**\n * why\n */\n\nconst a = 1 // note\n// why\n/* b */\nf()\n'), 2)
})
