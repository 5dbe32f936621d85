import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AccessPolicy } from '../../src/access/access-policy.ts'
import {
  formatAccess,
  noRules,
  parseAccess,
  withoutEndedKeys,
} from '../../src/access/access-rules.ts'
import { password, user } from './rules-fixture.ts'

for (const length of [0, 64])
  test(`an ended password loses its SASL key and keeps its ACLs, after ${length} earlier ones`, () => {
    const old = password('a', 'first', 10)
    const digests = Array.from({ length }, (_, at) => `a:${at}`)
    const rules = {
      ...noRules,
      users: [user('a', { passwords: [password('a', 'second'), old], digests })],
    }
    assert.deepEqual(withoutEndedKeys(rules, 9), rules)
    const stored = formatAccess(withoutEndedKeys(rules, 10))
    assert.ok(!stored.includes(old.saslKey))
    const [before, after] = [rules, parseAccess(stored)].map((it) => new AccessPolicy(it, 1))
    assert.deepEqual(after.digestsOf('a'), before.digestsOf('a'))
    assert.equal(after.digestLogin(old.digest, 10), undefined)
  })
