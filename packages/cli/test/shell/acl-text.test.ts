import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { permsText } from '@quorate/client/nodes/perms-text'
import { aclLines, parseAcl, parseAclWords } from '../../src/shell/acl-text.ts'

const ids = [
  ['world', 'anyone'],
  ['auth', ''],
  ['digest', 'bob:x='],
  ['ip', 'fe80::a/64'],
  ['sasl', 'app/host@EXAMPLE.COM'],
  ['x509', 'CN=app'],
  ['x509', 'CN=app,OU=a,OU=b,O=Example'],
  ['x509', 'CN=app, O=Example'],
  ['x509', 'CN=app,O=Example\\, Inc.'],
  ['x509', 'CN=app,O="Example, Inc."'],
  ['x509', 'CN=app,O="a,, ,b"'],
  ['x509', 'CN=a\\,world:anyone,O=b\\\\'],
  ['x509', 'CN=system:node:a,O=system:nodes'],
  ['x509', 'CN=app+UID=7,1.2.840.113549.1.9.1=#1603614062'],
].map(([scheme, id]) => ({ scheme, id }))

it('any list of entries is read back from its text', () => {
  const entry = fc.tuple(fc.nat(31), fc.constantFrom(...ids)).map(([perms, id]) => ({ perms, id }))
  fc.assert(
    fc.property(fc.array(entry, { minLength: 1 }), (acl) => {
      const entries = acl.map(({ id, perms }) => `${id.scheme}:${id.id}:${permsText(perms)}`)
      assert.deepEqual(parseAcl(entries.join(',')), acl)
    }),
  )
})

it('empty entries and white space after the permissions are ignored', () => {
  const filler = fc.string({ unit: fc.constantFrom(',', ' ', '\t', '\r', '\n') })
  const entries = fc.array(fc.tuple(fc.constantFrom(...ids), filler), { minLength: 1 })
  fc.assert(
    fc.property(fc.array(filler), entries, (blanks, list) => {
      const texts = list.map(([{ scheme, id }, end]) => `${scheme}:${id}:r${end}`)
      assert.deepEqual(
        parseAclWords([[...blanks, ...texts].join(','), ...blanks]),
        list.map(([id]) => ({ perms: 1, id })),
      )
    }),
  )
})

it('one invalid entry fails the whole list', () => {
  for (const text of [
    '',
    ',',
    ' , ',
    'x509:CN=a:r ,CN=b:r',
    'x509:CN=app,,O=Example:r',
    'world:anyone:r,bad',
    'bad,world:anyone:r',
    'world:anyone:rq',
    'sasl:bob:r,CN=app:r',
    'x509:CN=a:r,CN=b:r',
    'x509:CN=app,O=Example',
    'x509:CN=app,O=Example,world:anyone:r',
  ])
    assert.throws(() => parseAcl(text), { name: 'CommandError' }, text)
})

it('entries that are separated by a space are refused', () => {
  assert.throws(() => parseAclWords(['world:anyone:r', 'sasl:bob:a']), /found 2 words/)
})

it('an ACL is printed as zkCli prints it', () => {
  assert.deepEqual(aclLines(parseAcl('digest:bob:x=:awrdc')), ["'digest,'bob:x=", ': cdrwa'])
})
