/** What a member predicts from the patch of an edit. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Principal } from '@quorate/replica/access/access-policy'
import { type AccessRules, noRules } from '@quorate/replica/access/access-rules'
import { ChangeEffect, type Holding, patchOf } from '@quorate/replica/access/change-effect'
import { Right } from '@quorate/replica/access/grant-tree'
import type { Identity } from '@quorate/tree/acl/identity'
import * as fc from 'fast-check'
import { AccessPolicy } from '../../../../replica/src/access/access-policy.ts'
import { HttpError } from '../../../src/http-error.ts'
import { mismatchOf } from '../../../src/v1/access/revocation-match.ts'
import * as edits from '../../../src/v1/access/rule-edits.ts'
import { noSurvey } from '../../../src/v1/access/survey.ts'

const passwordOf = (tag: string) => ({ tag, digest: `a:${tag}`, saslKey: 'f'.repeat(32) })
const added = (rules: AccessRules, tag = 'one') =>
  edits.addUser(rules, { name: 'a', roles: ['r'] }, passwordOf(tag))
const rotated = (rules: AccessRules, tag: string, keepOldMs: number) =>
  edits.changeUser(rules, 'a', undefined, { password: passwordOf(tag), keepOldMs, wallMs: 0 })

function effectOf(
  rules: AccessRules,
  edit: Partial<AccessRules>,
  identities: readonly Identity[],
  holdings: readonly Holding[] = [],
) {
  const patch = patchOf(rules, edit)
  const state = { policy: new AccessPolicy(rules, 1), usesKerberos: false }
  const tally = patch && new ChangeEffect(state, patch, 0).tallyFor(identities)
  for (const holding of holdings) tally?.add(holding)
  return tally?.result()
}

const paths = ['/x', '/x/y', '/x/y/z', '/w']

function mayUse(rules: AccessRules, identities: readonly Identity[], right: Right, path: string) {
  const principal = new Principal(new AccessPolicy(rules, 1), identities, 0)
  return (
    !principal.isRevoked &&
    (rules.mode !== 'enforce' || principal.has(right, Buffer.from(path), 0, path.length))
  )
}

it('names an ephemeral node exactly if its owner could write it before the edit, and cannot afterwards', () => {
  const step = fc.record({
    choice: fc.nat(9),
    tag: fc.constantFrom('one', 'two'),
    grant: fc.record({
      subject: fc.constantFrom('user:a', 'role:r', 'everyone'),
      path: fc.constantFrom(...paths),
      allow: fc.constantFrom('read', 'write'),
    }),
  })
  let lostCount = 0
  const property = fc.property(fc.array(step, { minLength: 30 }), (steps) => {
    let rules = noRules
    for (const { choice, tag, grant } of steps) {
      const choices: (() => Partial<AccessRules>)[] = [
        () => added(rules, tag),
        () => rotated(rules, tag, 0),
        () => edits.changeUser(rules, 'a', tag === 'one' ? [] : ['r'], undefined),
        () => (tag === 'one' ? edits.removeUser(rules, 'a') : edits.revoke(rules, 'user:a')),
        () => edits.restore(rules, 'user:a'),
        () => edits.removeGrant(rules, rules.grants[0] ?? grant),
        () => ({ mode: rules.mode === 'enforce' ? 'report' : 'enforce' }),
      ]
      let edit: Partial<AccessRules>
      try {
        edit = choices[choice]?.() ?? edits.addGrant(rules, grant)
      } catch (error) {
        if (error instanceof HttpError) continue
        throw error
      }
      const identities = new AccessPolicy(rules, 1).digestLogin('a:one', 0) ?? []
      const after = { ...rules, ...edit }
      for (const path of paths) {
        const effect = effectOf(rules, edit, identities, [[path, 'ephemeral']])
        const [could, can] = [rules, after].map((one) => mayUse(one, identities, Right.write, path))
        if (could) assert.equal(effect?.needs.length === 1, !can)
        if (could && !can) lostCount++
      }
      rules = after
    }
  })
  fc.assert(property, { numRuns: 100, seed: 1 })
  assert.ok(lostCount > 100)
})

it('tells a password that ends later, and a replaced JAAS user, from a login that ends now', () => {
  const rules = { ...noRules, ...added(noRules) }
  const login = new AccessPolicy(rules, 1).digestLogin('a:one', 0)!
  assert.equal(effectOf(rules, rotated(rules, 'two', 1_000), login)?.kind, 'expiring')
  assert.equal(effectOf(rules, rotated(rules, 'two', 0), login)?.kind, 'disconnected')
  assert.equal(effectOf(rules, rotated(rules, 'one', 0), login), undefined)
  const jaas = [{ scheme: 'sasl', id: 'a' }]
  assert.equal(effectOf(noRules, added(noRules), jaas)?.kind, 'relogin')
  assert.equal(effectOf(noRules, edits.revoke(noRules, 'user:a'), jaas)?.kind, 'disconnected')
  assert.doesNotMatch(JSON.stringify(patchOf(noRules, added(noRules))), /f{32}/)
})

it('summarises many watches, and leaves out those that need no grant', () => {
  const watches = Array.from({ length: 1_000 }, (_, at): Holding => [`/x/${at}/state`, 'data'])
  assert.deepEqual(
    effectOf(noRules, { mode: 'enforce' }, [], [...watches, ['/zookeeper/config', 'data']])?.needs,
    [{ path: '/x', need: 'read', count: 1_000, holds: 'watch' }],
  )
})

it('suggests the whole name for a revocation that matches nothing', () => {
  const known = ['x509:CN=a,O=E', 'x509:CN=b,O=E', 'sasl:nn/h1@R', 'sasl:web']
  const grants = known.map((subject) => ({ subject, path: '/x', allow: 'read' }) as const)
  const suggested = (subject: string) =>
    /mean (.*)\?/.exec(mismatchOf(subject, grants, noSurvey)!)?.[1]
  assert.deepEqual(
    ['x509:CN=a', 'x509:/O=E/CN=b', 'sasl:nn', 'sasl:web@R', 'sasl:nn/h2@R'].map(suggested),
    [...known, undefined],
  )
  assert.equal(mismatchOf('sasl:web', grants, noSurvey), undefined)
})
