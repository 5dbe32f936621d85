import assert from 'node:assert/strict'
import { it } from 'node:test'
import { noRules } from '@quorate/replica/access/access-rules'
import { addUser, changeUser, removeUser } from '../../../src/v1/access/rule-edits.ts'
import { sharedParentsOf } from '../../../src/v1/access/shared-parents.ts'
import * as fixture from '../../../../replica/test/access/rules-fixture.ts'

/** Adds a user with the password 0, and rotates to each of the others. A password's tag is its position. */
function rotated(keepOldMs: number, numbers: readonly number[]) {
  const [first, ...rest] = [0, ...numbers].map((number, at) => ({
    tag: `${at}`,
    digest: `a:${number}`,
    saslKey: '',
  }))
  let edit = addUser(noRules, { name: 'a', roles: [] }, first)
  for (const password of rest)
    edit = changeUser({ ...noRules, ...edit }, 'a', undefined, { password, keepOldMs, wallMs: 0 })
  const { passwords, digests } = edit.users![0]
  const ends = passwords.map(({ tag, untilMs }) => `${tag} ${untilMs ?? 'never'}`)
  return { ends, digests, warnings: edit.warnings!.filter(Boolean).join(' ') }
}

it('changes nothing when it rotates to the current password', () => {
  assert.deepEqual(rotated(9, [1, 1]), { ends: ['1 never', '0 9'], digests: [], warnings: '' })
})

it('keeps the tags of both passwords when it rotates back', () => {
  assert.deepEqual(rotated(9, [1, 0]), { ends: ['0 never', '1 9'], digests: [], warnings: '' })
})

it('warns when a second rotation ends a kept password', () => {
  const { digests, warnings } = rotated(9, [1, 2])
  assert.deepEqual(digests, ['a:0'])
  assert.match(warnings, /ended early/)
})

it('keeps the first and the newest digests at the limit, and warns', () => {
  const numbers = Array.from({ length: 66 }, (_, at) => at + 1)
  assert.equal(rotated(0, numbers.slice(0, 64)).warnings, '')
  const { digests, warnings } = rotated(0, numbers)
  assert.deepEqual(
    digests,
    [0, ...numbers.slice(2, -1)].map((number) => `a:${number}`),
  )
  assert.match(warnings, /first and the last 63/)
})

it('ends the old password early when it rotates to the current one and keeps nothing', () => {
  const passwords = [fixture.password('a', 'new'), fixture.password('a', 'old', 9)]
  const rules = { ...noRules, users: [fixture.user('a', { passwords })] }
  const rotation = { password: { ...passwords[0], tag: 'other' }, keepOldMs: 0, wallMs: 0 }
  assert.deepEqual(changeUser(rules, 'a', undefined, rotation).users![0].passwords, [passwords[0]])
})

it('says when the addition of a user lifts a revocation', () => {
  const password = { tag: '0', digest: 'a:0', saslKey: '' }
  const warningsOf = (revocations: string[]) =>
    addUser({ ...noRules, revocations }, { name: 'a', roles: [] }, password).warnings
  assert.deepEqual(warningsOf(['user:a']), ['This lifts the revocation of a.'])
  assert.deepEqual(warningsOf(['user:b']), [false])
})

it('repeats a removal', () => {
  const first = removeUser({ ...noRules, users: [fixture.user('a')] }, 'a')
  assert.deepEqual(removeUser({ ...noRules, ...first }, 'a').revocations, ['user:a'])
})

it("creates no shared parent in an application's own subtree", () => {
  const grants = [fixture.grant('user:k', '/apps/k'), fixture.grant('user:a', '/apps/k/a')]
  assert.deepEqual(sharedParentsOf(fixture.grant('user:b', '/apps/k/b'), grants), ['/apps'])
})
