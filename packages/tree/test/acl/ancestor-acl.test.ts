import assert from 'node:assert/strict'
import { it } from 'node:test'
import { openAcl, Perms } from '@quorate/protocol/client/acl'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import { ancestorRequestOf, copyAcl } from '../../src/acl/ancestor-acl.ts'

const node = { bytes: utf8Encode('///a/b/c'), pathStart: 2, pathEnd: 8 }
const entry = (id: string, perms = 0) => ({ perms, id: { scheme: 'ancestor', id } })

it('an ancestor is counted upwards, as far as the root', () => {
  const ends = [0, 1, 2, 3, 4, 9].map((n) => ancestorRequestOf([entry(`${n}:0`)], node)?.pathEnd)
  assert.deepEqual(ends, [undefined, 6, 4, 2, undefined, undefined])
})

it("an ancestor's ACL cannot be combined with other entries", () => {
  assert.equal(ancestorRequestOf([entry('1:0'), ...openAcl], node), undefined)
})

it('an ACL without a digest entry is not copied', () => {
  assert.equal(copyAcl(openAcl, { pathEnd: 0, holding: 0, added: 0 }), null)
})

it('no request for a copy removes a permission, or adds READ or ADMIN', () => {
  const ids = fc.oneof(fc.string(), fc.stringMatching(/^[0-4]:\d\d?$/))
  fc.assert(
    fc.property(ids, fc.nat(31), fc.nat(31), (id, added, perms) => {
      const request = ancestorRequestOf([entry(id, added)], node)
      if (request === undefined) return
      const [copy] = copyAcl([{ perms, id: { scheme: 'digest', id: 'a:b' } }], request)!
      assert.equal(copy.perms & (perms | Perms.read | Perms.admin), perms)
    }),
    { numRuns: 1000 },
  )
})
