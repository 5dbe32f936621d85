import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AccessPolicy } from '../../src/access/access-policy.ts'
import {
  accessBytesMax,
  formatAccess,
  isGrantable,
  isUserName,
  noRules,
  parseAccess,
  withoutEndedKeys,
} from '../../src/access/access-rules.ts'
import { grant, password, user } from './rules-fixture.ts'

for (const length of [0, 64])
  test(`an ended password loses its SASL key and keeps its ACLs, after ${length} earlier ones`, () => {
    const old = password('a', 'first', 10)
    const digests = Array.from({ length }, (_, at) => `a:${at}`)
    const rules = {
      ...noRules,
      users: [user('a', { passwords: [password('a', 'second'), old], digests }), user('b')],
    }
    assert.deepEqual(withoutEndedKeys(rules, 9), rules)
    const stored = formatAccess(withoutEndedKeys(rules, 10))
    assert.ok(!stored.includes(old.saslKey))
    const withRoom = { ...rules, users: [{ ...rules.users[0], digests: digests.slice(1) }] }
    assert.equal(withoutEndedKeys(withRoom, 10).users[0].passwords.length, 1)
    const [before, after] = [rules, parseAccess(stored)].map((it) => new AccessPolicy(it, 1))
    assert.deepEqual(after.digestsOf('a'), before.digestsOf('a'))
    assert.equal(after.digestLogin(old.digest, 10), undefined)
  })

const withUser = (more: object) => ({ users: [{ ...user('a'), ...more }] })
const withPassword = (more: object) => withUser({ passwords: [{ ...password('a', 'x'), ...more }] })
const withGrant = (more: object) => ({ grants: [{ ...grant('everyone', '/'), ...more }] })
const withPeriod = (more: object) => ({
  starts: {
    version: 1,
    openSince: 0,
    cuts: [],
    ended: [{ subject: '', target: '/', since: 0, until: 1, ...more }],
  },
})

test('each malformed field of the rules is refused, and rules at the limits are kept unchanged', () => {
  // prettier-ignore
  const invalid: object[] = [
    { mode: 'on' }, { users: null }, { revocations: ['role:r'] }, { revocations: ['user:a', 'user:a'] }, { users: [user('admin')] },
    ...[{ roles: [1] }, { roles: [['r']] }, { roles: Array.from({ length: 33 }, (_, at) => `${at}`) }].map(withUser),
    ...[{ tag: 1 }, { digest: 'b:hash' }, { saslKey: 'short' }, { untilMs: 0.5 }].map(withPassword),
    ...['a', 'ip:x', 'role:', 'user:', 'sasl:'.padEnd(1_025, 'x')].map((subject) => withGrant({ subject })),
    ...[{ path: 'a' }, { path: '/a'.repeat(33) }, { allow: 'all' }, { since: '1' }].map(withGrant),
    ...[{ subject: 1 }, { target: 1 }].map(withPeriod),
  ]
  for (const edit of invalid)
    assert.throws(
      () => formatAccess({ ...noRules, ...edit }),
      { code: 'ACCESS_INVALID' },
      JSON.stringify(edit),
    )
  const longest = withGrant({
    subject: 'sasl:'.padEnd(1_024, 'x'),
    path: '/a'.repeat(32).padEnd(1_024, 'x'),
  })
  for (const edit of [longest, withPeriod({}), withPassword({ untilMs: 1 })]) {
    const rules = { ...noRules, ...edit } as typeof noRules
    assert.deepEqual(parseAccess(formatAccess(rules, formatAccess(rules).length)), rules)
  }
  assert.doesNotMatch(
    formatAccess({ ...noRules, ...withUser({ since: { 'role:r': 0 } }) }),
    /since/i,
  )
  assert.deepEqual(
    [...['a', 'admin', ' '].map(isUserName), isGrantable('/'.padEnd(1_025, 'x'))],
    [true, false, false, false],
  )
})

test('the stored rules have a size limit', () => {
  const revocations = Array.from({ length: 897 }, (_, at) => `sasl:${at}`.padEnd(1_000, 'x'))
  const format = () => formatAccess({ ...noRules, revocations })
  revocations.push('sasl:'.padEnd(accessBytesMax - format().length - 3, 'x'))
  assert.equal(format().length, accessBytesMax)
  revocations[0] += 'x'
  assert.throws(format, { code: 'ACCESS_INVALID' })
})
