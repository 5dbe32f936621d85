import assert from 'node:assert/strict'
import { it } from 'node:test'
import { type Grant, noRules } from '@quorate/replica/access/access-rules'
import { Right } from '@quorate/replica/access/grant-tree'
import type { Refusal } from '@quorate/replica/access/refusals'
import * as fc from 'fast-check'
import { GrantTree } from '../../../../replica/src/access/grant-tree.ts'
import { proposeGrants } from '../../../src/v1/access/proposals.ts'

/** Both are lists of `subject need path`. A proposal with a warning ends in `!`. */
function proposed(refusals: string, grants: readonly Grant[] = []): string {
  const needs = refusals.split(', ').map((text) => {
    const [subject, need, path] = text.split(' ') as [
      string,
      Refusal['need'] | 'owns' | 'watches' | 'awaits',
      string,
    ]
    if (need === 'owns') return { subject, path, need: 'write', holds: 'ephemeral' } as const
    if (need === 'watches' || need === 'awaits')
      return { subject, path, need: 'read', holds: 'watch', isStandby: need === 'awaits' } as const
    return { subject, need, path }
  })
  return proposeGrants(needs, { ...noRules, grants })
    .map((one) => `${one.subject} ${one.allow} ${one.path}${one.warning ? '!' : ''}`)
    .toSorted()
    .join(', ')
}

// prettier-ignore
const cases = [
  ['drops the needs above other paths', 'a probe /x, a parent /x, a write /x/y/1, a write /x/y/2, a read /x/y/3', 'a write /x/y'],
  ['keeps writes narrower than reads', 'a read /x/c, a read /x/d, a write /x/l/1, a write /x/l/2', 'a read /x, a write /x/l'],
  ['does not merge over another subject', 'a read /x/1, a read /x/2, b read /x/3', 'a read /x/1, a read /x/2, b read /x/3'],
  ['does not merge into the root', 'a read /x, a read /y', 'a read /x, a read /y'],
  ['flags a listing of the root, and keeps the rest', 'a read /, a read /x/1, a read /x/2', 'a read /!, a read /x'],
  ['flags a grant above another subject', 'a read /x, b write /x/y', 'a read /x!, b write /x/y'],
  ['flags a write to a quota', 'a write /zookeeper/quota/x', 'a write /zookeeper/quota/x!'],
  ['flags a name that no user can have', 'digest:admin read /x', 'user:admin read /x!'],
  ['gives the owner of a lock node its whole application', 'a owns /x/l/c-0000000001, a watches /x/l/d-0000000000', 'a write /x'],
  ['stops below a parent that applications share', 'a owns /x/a/l/1, b owns /x/b/l/1, c watches /x/c', 'a write /x/a, b write /x/b, c read /x/c'],
  ['treats hosts that contend as one application', 'ip:1 owns /x/l/0000000001, ip:1 write /x/s, ip:2 owns /x/l/0000000002', 'ip:1 write /x, ip:2 write /x'],
  ['keeps the hosts of two applications apart', 'ip:1 owns /x/a/l, ip:2 awaits /x/a/l, ip:3 owns /x/b/l', 'ip:1 write /x/a, ip:2 write /x/a, ip:3 write /x/b'],
  ['separates hosts that write subtrees of their own', 'ip:1 owns /x/l/a, ip:1 write /x/a, ip:2 owns /x/l/b, ip:2 write /x/b', 'ip:1 write /x/a, ip:1 write /x/l, ip:2 write /x/b, ip:2 write /x/l'],
  ['takes only a host of the same service for a standby', 'sasl:nn/1 owns /x/l, sasl:nn/2 awaits /x/l, sasl:al awaits /x/l', 'sasl:al read /x/l, sasl:nn/1 write /x, sasl:nn/2 write /x'],
  ['gives users only the lock that they share', 'a owns /x/l/0000000001, b owns /x/l/0000000002', 'a write /x/l, b write /x/l'],
  ['lets an observer read, without narrowing the application', 'a owns /x/m/1, b watches /x/m', 'a write /x, b read /x/m'],
  ['never proposes a numbered node', 'a watches /x/l/c-0000000001', 'a read /x/l'],
  ['does not widen a lock to the root', 'a owns /lock', 'a write /lock'],
] as const
for (const [name, refusals, expected] of cases)
  it(name, () => assert.equal(proposed(refusals), expected))

it('does not merge where another subject has a grant', () => {
  const refusals = 'a read /x/y/1, a read /x/y/2'
  for (const path of ['/x', '/x/y', '/x/y/3'])
    assert.equal(proposed(refusals, [{ subject: 'b', path, allow: 'read' }]), refusals)
})

it("flags a grant on or within another subject's write grant", () => {
  for (const path of ['/x', '/x/y'])
    assert.equal(
      proposed('a parent /x/y', [{ subject: 'b', path, allow: 'write' }]),
      'a write /x/y!',
    )
})

it("proposes the grant of an application's first host for its second", () => {
  const first = { subject: 'ip:1', path: '/x/a', allow: 'write' } as const
  assert.equal(proposed('ip:2 owns /x/a/l/1', [first]), 'ip:2 write /x/a!')
})

it('allows every refusal, with distinct grants, and proposes the root only if it was used', () => {
  const subject = fc.constantFrom('a', 'b', 'c')
  const path = fc
    .array(fc.constantFrom('x', 'xy', 'zookeeper'), { maxLength: 4 })
    .map((names) => `/${names.join('/')}`)
  const need = fc.constantFrom('probe', 'parent', 'read', 'write')
  const holds = fc.constantFrom(undefined, undefined, 'watch', 'ephemeral')
  const refusalLists = fc.array(fc.record({ subject, path, need, holds }))
  const grantLists = fc.array(fc.record({ subject, path, allow: fc.constant('read') }), {
    maxLength: 2,
  })
  const property = fc.property(refusalLists, grantLists, (refusals, grants) => {
    const proposals = proposeGrants(refusals, { ...noRules, grants })
    const tree = new GrantTree()
    for (const grant of proposals) tree.add(grant)
    for (const one of refusals)
      assert.ok(
        tree.find([one.subject], Right[one.need], Buffer.from(one.path), 0, one.path.length) !==
          undefined,
      )
    assert.equal(new Set(proposals.map((one) => one.subject + one.path)).size, proposals.length)
    for (const root of proposals.filter((one) => one.path === '/'))
      assert.ok(
        root.warning && refusals.some((one) => one.subject === root.subject && one.path === '/'),
      )
  })
  fc.assert(property, { numRuns: 500 })
})
