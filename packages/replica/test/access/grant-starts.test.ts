import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { superIdentity } from '@quorate/tree/acl/identity'
import { AccessPolicy, userIdentity } from '../../src/access/access-policy.ts'
import {
  accessCountsMax,
  accessModes,
  type AccessRules,
  formatAccess,
  noRules,
  parseAccess,
} from '../../src/access/access-rules.ts'
import { withStarts } from '../../src/access/grant-starts.ts'
import { Right } from '../../src/access/grant-tree.ts'
import { isBeforeGrant, pastBoundsOf } from '../../src/access/past-bounds.ts'
import { grant, password, user } from './rules-fixture.ts'

const loginOf = (name: string) => [userIdentity(name, password(name, 'first'))]
const fixture = (name: string) =>
  readFileSync(new URL(`../fixtures/${name}.json`, import.meta.url), 'utf8')
const boundOf = (rules: AccessRules, name: string, path: string, group = 0) =>
  pastBoundsOf(new AccessPolicy(rules, 1), loginOf(name), path, group).grant

function edited(rules: AccessRules, edit: Partial<AccessRules>, zxids: Record<number, number>) {
  return parseAccess(
    formatAccess(withStarts(rules, { ...rules, ...edit }, { zxids, timeMs: zxids[0] })),
  )
}

test("a user's start is the beginning of its uninterrupted access, after any edits", () => {
  const names = ['a', 'b']
  const paths = ['/', '/x', '/x/y', '/xy']
  const name = fc.constantFrom(...names)
  const subject = fc.constantFrom('everyone', 'user:a', 'user:b', 'role:r', 'role:r', 'role:s')
  const step = fc.oneof(
    fc.record({ mode: fc.constantFrom(...accessModes, 'enforce', 'enforce') }),
    fc.record({ revocations: fc.subarray(['user:a']) }),
    { weight: 2, arbitrary: fc.record({ name, roles: fc.subarray(['r', 's']) }) },
    { weight: 5, arbitrary: fc.record({ subject, path: fc.constantFrom(...paths) }) },
  )
  const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
    let rules: AccessRules = { ...noRules, users: names.map((it) => user(it)) }
    const expected = new Map<string, number>()
    for (const [at, it] of steps.entries()) {
      const others = rules.grants.filter(
        (one) => !('path' in it) || one.subject !== it.subject || one.path !== it.path,
      )
      let edit: Partial<AccessRules>
      if ('name' in it)
        edit = { users: rules.users.map((one) => (one.name === it.name ? user(it.name, it) : one)) }
      else if (!('path' in it)) edit = it
      else
        edit = {
          grants:
            others.length < rules.grants.length ? others : [...others, grant(it.subject, it.path)],
        }
      rules = edited(rules, edit, { 0: at + 1 })
      const policy = new AccessPolicy(rules, 1)
      for (const each of ['stranger', ...names])
        for (const path of paths) {
          const isRevoked = rules.revocations.includes(`user:${each}`)
          const login = isRevoked ? [] : loginOf(each)
          const reads = rules.mode !== 'enforce' || policy.allows(login, Right.read, path)
          const earlier = expected.get((isRevoked ? 'stranger' : each) + path) ?? 0
          const start = reads ? Math.min(earlier, at + 1) : Infinity
          expected.set(each + path, start)
          if (reads) assert.equal(policy.pastOf(login, path).start, start, `${each} on ${path}`)
        }
    }
  })
  fc.assert(property, { seed: 1, numRuns: 120 })
})

test('grants of earlier releases have no start, even after an edit', () => {
  const rules = parseAccess(fixture('access-1'))
  const later = edited(rules, { grants: [...rules.grants, grant('user:orders', '/new')] }, { 0: 9 })
  assert.equal(boundOf(later, 'orders', '/orders/db'), undefined)
  assert.equal(boundOf(later, 'orders', '/new')?.zxid, 9)
  assert.deepEqual(later.starts!.cuts, [])
})

test('version 1 of the starts is read, and a later version is refused', () => {
  const text = fixture('access-starts-1')
  const rules = parseAccess(text)
  assert.deepEqual(JSON.parse(formatAccess(rules)), JSON.parse(text))
  assert.deepEqual(
    [0, 1, 2, 3].map((group) => boundOf(rules, 'orders', '/orders', group)),
    [
      { zxid: 20, timeMs: -1 },
      { zxid: 700, timeMs: -1 },
      { zxid: -1, timeMs: 1_798_848_000_000 },
      undefined,
    ],
  )
  assert.equal(boundOf(rules, 'orders', '/orders/old')?.zxid, 5)
  const later = { ...JSON.parse(text), starts: { ...rules.starts, version: 2 } }
  assert.throws(() => parseAccess(JSON.stringify(later)), { code: 'ACCESS_UNREADABLE' })
})

test('a burst of grants bounds the cuts, moves no start back, and leaves an old one alone', () => {
  let rules: AccessRules = { ...noRules, mode: 'enforce', users: [user('a')] }
  const times = [1, ...Array.from({ length: 200 }, (_, at) => 1e6 + at)]
  for (const at of times)
    rules = edited(
      rules,
      { grants: [...rules.grants, grant('user:a', `/${at}`)] },
      { 0: at, 1: at },
    )
  assert.equal(rules.starts!.cuts.length, accessCountsMax.cuts)
  for (const at of times) {
    const lateness = boundOf(rules, 'a', `/${at}`, 1)!.zxid - at
    assert.ok(lateness >= 0 && lateness < 5, `${at}: ${lateness}`)
  }
})

test('ended periods give way when space is short', () => {
  const rules = parseAccess(fixture('access-starts-1'))
  const short = parseAccess(formatAccess(rules, formatAccess(rules).length - 1))
  assert.equal(boundOf(short, 'orders', '/orders/old')?.zxid, 20)
})

for (const group of [0, 1])
  test(`an interruption hides only what changed meanwhile, in group ${group}`, () => {
    let rules: AccessRules = { ...noRules, users: [user('a'), user('b')] }
    const edit = (at: number, change: Partial<AccessRules>) =>
      (rules = edited(rules, change, { 0: at, 1: 100 + at }))
    const seen = (name: string, path: string, times = [5, 15, 25, 35, 45, 55]) => {
      const bounds = pastBoundsOf(new AccessPolicy(rules, 1), loginOf(name), '/x', group)
      return times.filter(
        (at) => !isBeforeGrant(bounds, { zxid: 100 * group + at, timeMs: at }, path),
      )
    }
    const grants = [grant('user:a', '/x'), grant('user:a', '/x/own')]
    edit(10, { mode: 'enforce' })
    edit(20, { grants })
    edit(30, { grants: grants.slice(1) })
    edit(40, { grants })
    assert.deepEqual(seen('a', '/x/other'), [25, 45, 55])
    assert.deepEqual(seen('a', '/x/own'), [25, 35, 45, 55])
    assert.deepEqual(seen('b', '/x'), [])
    assert.deepEqual(seen('a', '/x/other', [20, 21, 30, 31, 40, 41]), [21, 30, 41])
    assert.deepEqual(seen('a', ''), [45, 55])
    edit(50, { mode: 'report' })
    assert.deepEqual(seen('b', '/x'), [5, 55])
  })

test('a start binds neither a superuser nor the membership, and a silent group by its time', () => {
  let rules: AccessRules = { ...noRules, mode: 'enforce', users: [user('a')] }
  const grants = [grant('user:a', '/x'), grant('everyone', '/open')]
  rules = edited(rules, { grants }, { 0: 10, 1: -1, 2: 0 })
  rules = edited(rules, { grants: [] }, { 0: 20, 1: 20, 2: 20 })
  rules = edited(rules, { grants: [grant('user:a', '/')] }, { 0: 30, 1: -1, 2: 30, 3: 30 })
  rules = edited(rules, {}, { 0: 40, 1: 40 })
  assert.equal(rules.starts!.cuts.length, 3)
  const policy = new AccessPolicy(rules, 1)
  const seen = (identities: ReturnType<typeof loginOf>, path: string, group: number) =>
    [15, 30, 31]
      .filter(
        (at) =>
          !isBeforeGrant(
            pastBoundsOf(policy, identities, path, group),
            { zxid: at, timeMs: at },
            path,
          ),
      )
      .join()
  assert.deepEqual(
    [0, 1, 2, 3].map((group) => seen(loginOf('a'), '/x', group)),
    ['15,31', '31', '15,31', '31'],
  )
  assert.deepEqual(
    [
      seen(loginOf('a'), '/open', 0),
      seen([superIdentity], '/x', 0),
      seen([], '/zookeeper/config', 0),
    ],
    ['31', '15,30,31', '15,30,31'],
  )
})
