import assert from 'node:assert/strict'
import { test } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { type Identity, ipIdentity, superIdentity } from '@quorate/tree/acl/identity'
import { AccessPolicy, noPolicy, Principal, userIdentity } from '../../src/access/access-policy.ts'
import { noRules } from '../../src/access/access-rules.ts'
import { Right } from '../../src/access/grant-tree.ts'
import { Refusals } from '../../src/access/refusals.ts'
import { grant, password, user } from './rules-fixture.ts'

const digest = (text: string) => ({ scheme: 'digest', id: digestId(text) })
const sasl = (id: string) => ({ scheme: 'sasl', id })
const current = password('a', 'second')
const old = password('a', 'first', 10)
const users = [
  user('a', { roles: ['r'], passwords: [current, old], digests: [digestId('a:oldest')] }),
  user('b'),
]
const policy = new AccessPolicy(
  { ...noRules, users, grants: [grant('role:r', '/r')], revocations: ['sasl:gone'] },
  1,
)
const login = (text: string) => policy.digestLogin(digestId(text), 0)!

test('a login ends if it is revoked, its password has ended, or its name has become a user’s', () => {
  // prettier-ignore
  const cases: [readonly Identity[], ended: string, isRefused: boolean, usesKerberos?: boolean][] = [
    [login('a:second'), '', false],
    [login('a:first'), 'user:a', true],
    [[userIdentity('a', current), digest('a:oldest')], '', false],
    [[digest('b:first'), digest('a:wrong')], 'user:a', true],
    [[{ ...digest('b:first'), scheme: 'user' }], 'user:b', true],
    [[sasl('b'), digest('b:wrong')], 'user:b', true, true],
    [[sasl('gone')], 'sasl:gone', true],
    [[superIdentity, sasl('gone'), digest('a:wrong')], '', false],
    [[sasl('a')], 'user:a', false],
    [[sasl('a')], '', false, true],
    [[sasl('a'), ...login('a:second')], '', false],
    [[sasl('other')], '', false],
  ]
  for (const [identities, ended, isRefused, usesKerberos = false] of cases) {
    assert.equal(policy.endedLogins(identities, 10, usesKerberos).join(), ended)
    assert.equal(new Principal(policy, identities, 10).isRevoked, isRefused)
  }
})

test('only verified identities are subjects, and only users have roles', () => {
  assert.deepEqual(policy.subjectsOf([digest('a:second'), sasl('a'), ipIdentity('10.0.0.1')]), [
    'everyone',
    'sasl:a',
  ])
})

test('passwords are checked once a user exists or is revoked', () => {
  const edits = [{ users }, { revocations: ['user:a'] }, { revocations: ['sasl:a'] }]
  assert.deepEqual(
    edits.map((it) => policy.withRules({ ...noRules, ...it }).hasUsers),
    [true, true, false],
  )
})

test('an ACL hides the hashes of its name only from a client with the old password', () => {
  const aclOf = (text: string) =>
    [digest(text), digest('a:oldest'), digest('b:other'), sasl('a')].map((id) => ({ perms: 1, id }))
  const acl = aclOf('a:second')
  const lookalike = sasl(userIdentity('a', current).id)
  assert.deepEqual(policy.shownAcl(acl, [...login('a:first'), lookalike]), aclOf('a:first'))
  for (const identities of [
    login('a:second'),
    [superIdentity, ...login('a:first')],
    [userIdentity('b', old)],
  ])
    assert.equal(policy.shownAcl(acl, identities), acl)
})

function refusalsOf(
  paths: readonly string[],
  {
    right = Right.probe,
    identities = [sasl('s')],
    into = new Refusals(),
  }: { right?: Right; identities?: Identity[]; into?: Refusals } = {},
) {
  for (const identity of identities) {
    const principal = new Principal(noPolicy, [identity], 0)
    for (const path of paths)
      into.add(principal, right, { bytes: utf8Encode(path), start: 0, end: path.length }, 0)
  }
  const { refusals, omittedCount } = into.report(policy, 0)
  return [
    refusals.length,
    refusals.map((it) => `${it.subject} ${it.need} ${it.path}`)[0],
    omittedCount,
  ]
}
const numbered = (prefix: string, length: number) => Array.from({ length }, (_, at) => prefix + at)

test('refusals are shortened, merged or omitted at their bounds', () => {
  const long = '/'.padEnd(256, 'x')
  // prettier-ignore
  const cases: [found: unknown[], ...expected: unknown[]][] = [
    [refusalsOf([''], { right: Right.write }), 1, 'sasl:s write /', 0],
    [refusalsOf(['/1/2/3/4/5']), 1, 'sasl:s probe /1/2/3/4/5', 0],
    [refusalsOf(['/1/2/3/4/5/6']), 1, 'sasl:s read /1/2/3/4/5', 0],
    [refusalsOf([long, `${long}x`, '/invalid/..']), 1, `sasl:s probe ${long}`, 1],
    [refusalsOf(numbered('/a/', 64)), 64, 'sasl:s probe /a/0', 0],
    [refusalsOf(numbered('/a/', 65), { right: Right.read }), 1, 'sasl:s read /a', 0],
    [refusalsOf(numbered('/', 65)), 64, 'sasl:s probe /0', 1],
    [refusalsOf(['/a'], { identities: numbered('', 1_025).map(sasl) }), 1_024, 'sasl:0 probe /a', 1],
    [refusalsOf(numbered('/', 64), { identities: numbered('', 65).map(sasl) }), 4_096, 'sasl:0 probe /0', 64],
    [refusalsOf(['/r', '/a'], { identities: [digest('a:any')] }), 1, 'user:a probe /a', 0],
    [refusalsOf(['/r'], { identities: [digest('c:any')] }), 1, 'digest:c probe /r', 0],
    [refusalsOf(['/r'], { identities: [sasl('xxa')] }), 1, 'sasl:xxa probe /r', 0],
  ]
  for (const [found, ...expected] of cases) assert.deepEqual(found, expected)
})

test('a report frees the places of the subjects whose needs are met, and keeps the others', () => {
  const into = new Refusals()
  refusalsOf(['/zookeeper/config'], { identities: numbered('', 1_024).map(sasl), into })
  refusalsOf(['/a'], { into })
  assert.deepEqual(refusalsOf(['/b'], { into }), [2, 'sasl:s probe /a', 0])
})

test('the shortcut for a parent ignores the bytes after the path', () => {
  const principal = new Principal(policy, login('a:second'), 0)
  assert.deepEqual(
    [4, 2].map((end) => principal.hasParentOf(true, utf8Encode('/r/a'), 0, end)),
    [true, false],
  )
  assert.ok(principal.has(Right.probe, utf8Encode('x'), 0, 0))
})
