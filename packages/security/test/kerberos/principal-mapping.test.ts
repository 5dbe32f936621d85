import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import type { KerberosConfig } from '@quorate/config/security/kerberos-config'
import { principalMapping } from '../../src/kerberos/principal-mapping.ts'

const plain = {
  removesHost: false,
  removesRealm: false,
  canonicalizesHostNames: false,
  requiresDefaultRealm: false,
}
const short = { ...plain, removesHost: true, removesRealm: true }
const cases: readonly (readonly [KerberosConfig, principal: string, identity: string])[] = [
  [plain, 'app/host@A.COM', 'app/host@A.COM'],
  [{ ...plain, removesHost: true }, 'app/host@A.COM', 'app@A.COM'],
  [{ ...plain, removesRealm: true }, 'app/host@A.COM', 'app/host'],
  [short, 'app/host@A.COM', 'app'],
  [short, 'app/host', 'app/host'],
  // No rule applies to another realm, so its users cannot take local names.
  [short, 'app/host@B.COM', 'app/host@B.COM'],
  [{ ...short, rules: '' }, 'app@A.COM', 'app@A.COM'],
  [{ ...plain, rules: 'RULE:[2:$2-$1]' }, 'app/host@B.COM', 'host-app/host@B.COM'],
  [{ ...short, rules: 'RULE:[1:$1@$0](.*@B.COM)s/@.*// DEFAULT' }, 'bob@B.COM', 'bob'],
  [{ ...short, rules: 'RULE:[1:$1@$0](.*@B.COM)s/@.*//DEFAULT' }, 'bob@A.COM', 'bob'],
  [{ ...short, rules: 'RULE:[1:$1](b|bo)s/.*/x/' }, 'bob@A.COM', 'bob@A.COM'],
  [{ ...short, rules: 'RULE:[1:$1@$0] DEFAULT' }, 'bob@A.COM', 'bob@A.COM'],
  [{ ...short, rules: 'RULE:[1:$1]s/b/x/' }, 'bob@A.COM', 'xob'],
  [{ ...short, rules: 'RULE:[1:$1]s/b/x/g' }, 'bob@A.COM', 'xox'],
  [{ ...short, rules: String.raw`RULE:[1:$1]s/(o)/$0$12\$&/` }, 'bob@A.COM', 'boo2$&b'],
  [{ ...short, rules: String.raw`RULE:[1:$1@$0](.*\@\QB.COM\E$)s/@\QB.COM\E//` }, 'b@B.COM', 'b'],
  [{ ...short, rules: String.raw`RULE:[1:$0](\QB.COM\E)` }, 'b@BxCOM', 'b@BxCOM'],
  [{ ...short, rules: String.raw`RULE:[1:$1]([\w\-]+)s/[^a-z]/_/g` }, 'a-1@B.COM', 'a__'],
]

describe('principal mapping', () => {
  for (const [config, principal, identity] of cases)
    it(`maps ${principal} to ${identity} with ${JSON.stringify(config)}`, () => {
      assert.equal(principalMapping(config, 'A.COM')(principal), identity)
    })

  it('refuses a principal that has no unambiguous parts', () => {
    for (const principal of ['a/b/c@A.COM', String.raw`admin\@A.COM@B.COM`])
      assert.throws(() => principalMapping(short, 'A.COM')(principal), /not of the form/)
  })

  it('refuses invalid rules, and Java syntax that it cannot translate', () => {
    const patterns = ['*', 'a*+', '[a-z&&[^b]]', '[]a]', String.raw`\p{Lower}`, String.raw`\Aa`]
    const others = ['default', 'RULE:[:$1]', 'RULE:[1:$2]', 'RULE:[1:$]', 'RULE:[1:$1]s/a/$1/']
    for (const rules of [...others, 'DEFAULT/L', ...patterns.map((each) => `RULE:[1:$1](${each})`)])
      assert.throws(
        () => principalMapping({ ...plain, rules }, 'A.COM'),
        { code: 'CONFIG_VALUE_INVALID' },
        rules,
      )
  })

  it('either refuses rules at startup or applies them without an error', () => {
    const piece = fc.constantFrom(...String.raw`a . * $ $1 \ \Q \E [ ] ^ ( ) | { }`.split(' '))
    const text = fc.string({ unit: piece, maxLength: 4 })
    const property = fc.property(text, text, (from, to) => {
      let map: (principal: string) => string
      try {
        map = principalMapping({ ...plain, rules: `RULE:[1:$1]s/${from}/${to}/` }, 'A.COM')
      } catch (error) {
        return (error as { code?: string }).code === 'CONFIG_VALUE_INVALID'
      }
      return map('a@A.COM').endsWith('@A.COM')
    })
    fc.assert(property, { seed: 22, numRuns: 500 })
  })
})
