import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allChildren } from '../../src/pages/tree/child-view.ts'
import type { AclEntry } from '@quorate/admin/v1/contract/nodes'
import * as fc from 'fast-check'
import { visibleText } from '../../src/format/visible-text.ts'
import { entryProblem, permissions, permissionsAtRisk } from '../../src/pages/tree/acl/acl-rules.ts'
import { type Branch, Rows } from '../../src/pages/tree/outline/rows.ts'
import { indentJson } from '../../src/pages/tree/value/json-text.ts'
import {
  bytesOf,
  parseValueText,
  toValueText,
  valueOf,
} from '../../src/pages/tree/value/value-text.ts'

const seeded = { seed: 1, numRuns: 300 }

test('no format changes a byte, or puts a carriage return in the text area', () => {
  const unit = fc.constantFrom('\r', '\n', '\r\n', '\ufeff', '\0', 'é', '😀', 'a')
  const texts = fc.string({ unit }).map((text) => new TextEncoder().encode(text))
  const formats = fc.constantFrom('text', 'json', 'hex')
  const property = fc.property(fc.oneof(texts, fc.uint8Array()), formats, (bytes, format) => {
    const content = toValueText(bytes, format)
    assert.ok(!content.text.includes('\r'))
    assert.deepEqual(bytesOf(valueOf(parseValueText(content).bytes!)), bytes)
  })
  fc.assert(property, seeded)
})

test('incomplete bytes, other characters and unpaired surrogates are refused', () => {
  for (const text of ['0', '0 0', '0x00', 'zz'])
    assert.ok(parseValueText({ format: 'hex', text, lineEnding: '\n' }).problem, text)
  assert.ok(parseValueText({ format: 'text', text: '\ud800', lineEnding: '\n' }).problem)
})

test('indenting JSON changes only white space', () => {
  const property = fc.property(fc.jsonValue(), (value) => {
    assert.equal(indentJson(JSON.stringify(value)), JSON.stringify(value, undefined, 2))
  })
  fc.assert(property, seeded)
  assert.equal(indentJson('{"a":1e999,"a":"\\u0041"}'), '{\n  "a": 1e999,\n  "a": "\\u0041"\n}')
  const deep = '['.repeat(1_000) + ']'.repeat(1_000)
  assert.equal(indentJson(deep), deep)
})

test('invisible characters are named', () => {
  assert.equal(visibleText('é b\u202e\u200b\u00a0\n'), 'é b‹U+202E›‹U+200B›‹U+00A0›‹LF›')
})

function branch(path: string, total: number, open: Record<string, number>): [string, Branch] {
  const positions = new Map(
    Object.entries(open).map(([name, position]) => [name, { revision: 0, position }]),
  )
  return [
    path,
    {
      path,
      view: allChildren,
      revision: 0,
      total,
      pzxid: '0x1',
      problem: undefined,
      pages: new Map(),
      positions,
    },
  ]
}

test('rows are numbered through open nodes whose pages are not loaded', () => {
  const rows = new Rows(
    new Map([
      branch('/', 3, { big: 1 }),
      branch('/big', 500_000, { x: 400_000 }),
      branch('/big/x', 2, {}),
    ]),
  )
  assert.equal(rows.count, 500_006)
  assert.equal(rows.indexOf('/big/x'), 400_003)
  const places = [400_004, 400_006, 500_005]
    .map((index) => rows.at(index))
    .map(({ parent, position }) => [parent?.path, position])
  assert.deepEqual(places, [
    ['/big/x', 0],
    ['/big', 400_001],
    ['/', 2],
  ])
})

function all(scheme: string, id: string): AclEntry[] {
  return [{ scheme, id, permissions: [...permissions] }]
}

test('a lockout is predicted unless an entry is known to match the user', () => {
  const ip = { scheme: 'ip', id: '10.1.2.3' }
  const alice = [ip, { scheme: 'digest', id: 'alice' }]
  const open = all('world', 'anyone')
  const own = all('digest', 'alice:one')
  const both = ['read', 'admin']
  assert.deepEqual(permissionsAtRisk(all('ip', '10.0.0.0/8'), open, [ip]), [])
  assert.deepEqual(permissionsAtRisk(all('ip', '10.0.0.0/16'), open, [ip]), both)
  assert.deepEqual(permissionsAtRisk(all('auth', ''), open, alice), [])
  assert.deepEqual(permissionsAtRisk(all('auth', ''), open, [ip]), both)
  assert.deepEqual(permissionsAtRisk(own, own, alice), [])
  assert.deepEqual(permissionsAtRisk(own, open, alice), both)
  assert.deepEqual(permissionsAtRisk(all('digest', 'alice:two'), own, alice), both)
})

test('a hidden hash or a password is not saved as a digest', () => {
  assert.match(all('digest', 'alice:x').map(entryProblem).join(), /hidden/)
  assert.match(all('digest', 'alice:secret').map(entryProblem).join(), /not a password/)
})
