import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Identity, superIdentity } from '@quorate/tree/acl/identity'
import { AccessPolicy, userIdentity } from '../../src/access/access-policy.ts'
import type { AccessRules } from '../../src/access/access-rules.ts'
import { ChangeEffect, type Holding, patchOf } from '../../src/access/change-effect.ts'
import { grant, password, user } from './rules-fixture.ts'

const grants = [
  grant('user:a', '/own'),
  grant('role:r', '/role/x'),
  grant('user:a', '/kept'),
  grant('user:b', '/own'),
]
const rules: AccessRules = {
  mode: 'enforce',
  users: [user('a', { roles: ['r'] })],
  grants,
  revocations: ['sasl:gone'],
}
const a = userIdentity('a', password('a', 'first'))
const sasl = (id: string) => ({ scheme: 'sasl', id })
const rotated = (untilMs: number) => ({
  users: [
    { ...rules.users[0], passwords: [password('a', 'second'), password('a', 'first', untilMs)] },
  ],
})

function effectOf(edit: Partial<AccessRules>, identity: Identity, held: Holding[], before = rules) {
  const policy = new AccessPolicy(before, 1)
  const tally = new ChangeEffect(
    { policy, usesKerberos: false },
    patchOf(before, edit)!,
    10,
  ).tallyFor([identity])
  for (const it of held) tally?.add(it)
  return tally && (tally.result() ?? null)
}

test('a change that only gives access has no patch', () => {
  assert.equal(patchOf(rules, { grants: [...grants, grant('user:a', '/new')] }), undefined)
  assert.equal(patchOf({ ...rules, mode: 'report' }, { grants: [] }), undefined)
})

const holdings: Holding[] = [
  ['/own/e', 'ephemeral'],
  ['/kept', 'data'],
  ['/role', 'data'],
  ['/never', 'data'],
]
const all = 'write /own/e,read /kept,read /role,read /never'
// prettier-ignore
const cases: [string, Partial<AccessRules>, Identity, effect: string | undefined, before?: AccessRules][] = [
  ['its grant is removed', { grants: grants.slice(1) }, a, 'denied /own: write /own/e'],
  ['another subject loses that path', { grants: grants.slice(0, 3) }, a, undefined],
  ['its role is removed', { users: [user('a')] }, a, 'denied /role/x: read /role'],
  ['it is revoked', { revocations: ['user:a'] }, a, `disconnected : ${all}`],
  ['it was revoked already', { mode: 'enforce' }, sasl('gone'), undefined],
  ['its password ends now', rotated(10), a, `disconnected : ${all}`],
  ['its password ends later', rotated(11), a, `expiring : ${all}`],
  ['its password was ending already', rotated(11), a, undefined, { ...rules, ...rotated(12) }],
  ['a user replaces its JAAS user', { users: [user('j')] }, sasl('j'), `relogin : ${all}`],
  ['its JAAS name is revoked', { revocations: ['user:j'] }, sasl('j'), `disconnected : ${all}`],
  ['its grants are enforced', { mode: 'enforce' }, a, 'denied : read /role,read /never'],
  ['it is a superuser', { mode: 'enforce' }, superIdentity, undefined],
]
for (const [name, edit, identity, expected, before] of cases)
  test(`the effect on a session is predicted if ${name}`, () => {
    const effect = effectOf(edit, identity, holdings, before)
    const needs = effect?.needs.map(({ need, path }) => `${need} ${path}`).join()
    assert.equal(effect && `${effect.kind} ${effect.lostPaths.join()}: ${needs}`, expected)
  })

test('enforcement affects a session that holds nothing only if it has no grant', () => {
  assert.deepEqual(
    [a, sasl('j')].map((it) => effectOf({ mode: 'enforce' }, it, [])?.kind),
    [undefined, 'denied'],
  )
})

test('at most 64 parents of ephemerals are listed, with paths of at most 1,024 characters', () => {
  const paths = [
    '/'.padEnd(1_025, 'x'),
    '/'.padEnd(1_024, 'x'),
    ...Array.from({ length: 64 }, (_, at) => `/${at}/a`),
    '/0/b',
  ]
  const { needs, omittedCount } = effectOf(
    { mode: 'enforce' },
    a,
    paths.map((it) => [it, 'ephemeral']),
  )!
  assert.deepEqual(
    [needs.length, needs[0].path, needs[1].count, omittedCount],
    [64, paths[1], 2, 2],
  )
})
