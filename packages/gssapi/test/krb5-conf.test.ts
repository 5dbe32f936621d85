import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, it } from 'node:test'
import * as fc from 'fast-check'
import { configuredRealm } from '../src/java-settings.ts'
import { formatKrb5Conf, readKrb5Conf } from '../src/krb5-conf.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-krb5-'))
after(() => rmSync(directory, { recursive: true }))

function file(name: string, text: string): string {
  const path = join(directory, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

const stanza = (realm: string): string => `[libdefaults]\ndefault_realm = ${realm}\n`

it('finds the default realm, and knows which forms the MIT library misreads', () => {
  const included = file('conf.d/b.conf', stanza('A'))
  for (const name of ['.a.conf', 'a.conf.bak', 'c']) file(`conf.d/${name}`, stanza('B'))
  for (const [text, needsRewrite] of [
    [stanza('A').replaceAll('\n', ' \r\n'), false],
    [stanza('"A"') + stanza('B'), false],
    [`\ufeff# Note\n[libdefaults]\n #default_realm = B\n; x\n  ${stanza('A')}`, false],
    [`[libdefaults]\nB =\n{\ndefault_realm = B\n}\ndefault_realm=A`, false],
    [`includedir ${dirname(included)}\n${stanza('B')}`, false],
    [`[realms]\ninclude ${join(directory, 'krb5.conf')}\ninclude ${included}`, false],
    [`\t${stanza('A')}`, true],
    [`  include ${included}`, true],
    [stanza("'A'"), true],
    ['[libdefaults]\nextra_addresses =\ndefault_realm = A', true],
    ['[ LibDefaults ]\ndefault_realm = A', true],
    [stanza('A').replaceAll('\n', '\r'), true],
  ] as const) {
    const configFile = file('krb5.conf', text)
    assert.equal(configuredRealm({ configFile }).realm, 'A', text)
    assert.equal(readKrb5Conf([configFile]).needsRewrite, needsRewrite, text)
  }
})

it('takes the first realm in the files that KRB5_CONFIG lists, unless properties name one', (t) => {
  const files = [join(directory, 'missing'), file('a', ` ${stanza('A')}`), file('b', stanza('B'))]
  const { env } = process
  t.after(() => void (process.env = env))
  process.env = { ...env, KRB5_CONFIG: files.join(':') }
  assert.deepEqual(
    [{}, { realm: 'C' }, { realm: 'C', kdc: 'kdc' }].map((each) => configuredRealm(each).realm),
    ['A', 'A', 'C'],
  )
})

it('names a line that an invisible character hides', () => {
  const configFile = file('pasted', '[libdefaults]\n\u00a0 default_realm = A')
  const { realm, problems } = configuredRealm({ configFile })
  assert.equal(realm, undefined)
  assert.match(problems.join(), /pasted line 2 is ignored .* no-break space/)
})

it('reads back what it writes', () => {
  const path = fc.array(fc.constantFrom('realms', 'A.TEST', 'kdc'), { minLength: 2, maxLength: 4 })
  fc.assert(
    fc.property(fc.array(fc.record({ path, value: fc.string() })), (relations) => {
      const read = readKrb5Conf([file('written', formatKrb5Conf(relations))])
      assert.equal(JSON.stringify(read.relations), JSON.stringify(relations))
      assert.equal(read.needsRewrite, false)
    }),
  )
})
