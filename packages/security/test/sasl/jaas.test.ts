import assert from 'node:assert/strict'
import { homedir } from 'node:os'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { jaasSection, parseJaas } from '../../src/sasl/jaas.ts'

function valueOf(written: string, properties: Record<string, string> = {}): string | undefined {
  const file = parseJaas(`S { M required a=${written}; };`, 'jaas.conf', properties)
  return jaasSection(file, 'S').modules[0].options.get('a')
}

describe('a JAAS file', () => {
  it('may have comments, a byte order mark, CRLF and several modules', () => {
    const text = [
      '\ufeff/* Two',
      '   lines */ Server { // users',
      '  org.example.First REQUIRED user_a-b.c = "//1" "user_b@R"="/*2*/";',
      '  org.example.Second optional debug=true;',
      '};  ',
      'Empty { };',
    ].join('\r\n')
    const { sections } = parseJaas(text, 'jaas.conf')
    assert.deepEqual([...sections.keys()], ['Server'])
    assert.deepEqual(
      sections.get('Server')!.modules.map((m) => [m.className, m.flag, m.line, ...m.options]),
      [
        ['org.example.First', 'required', 3, ['user_a-b.c', '//1'], ['user_b@R', '/*2*/']],
        ['org.example.Second', 'optional', 4, ['debug', 'true']],
      ],
    )
  })

  it("has Java's escapes", () => {
    assert.equal(valueOf(String.raw`"\"\\\n\t\101\477\u0041é"`), '"\\\n\tA\'7u0041é')
    assert.equal(valueOf('""'), '')
  })

  it('refers to system properties', () => {
    assert.equal(valueOf('"${dir}${/}a"', { dir: '${x}' }), '${x}/a')
    assert.equal(valueOf('"${user.home}"'), homedir())
    assert.equal(valueOf('"$a ${{b}} ${c"'), '$a ${{b}} ${c')
  })

  it('is refused with its line and without its text', () => {
    for (const [text, message] of [
      ['a="walnut;\n};', /line 2: a quoted value has no closing quote/],
      ['a="wal"walnut"x";};', /line 2: expected "="/],
      ['a=1walnut;};', /line 2: expected a value in double quotes/],
      ["a='walnut';};", /line 2: expected a value in double quotes/],
      ['a="walnut"\n};', /line 3: expected an option, or ";"/],
      ['a="walnut";\n}\n', /line 3: expected ";".*the file ends/],
      ['a="${walnut}";};', /line 2: .*not set/],
      ['a="${constructor}";};', /line 2: .*not set/],
      [';\nM walnut;};', /line 3: expected one of required/],
      [';};\n/* walnut', /line 3: a comment has no closing/],
      [';};\nS {};', /line 3: .*same name as the one in line 1/],
    ] as const) {
      assert.throws(
        () => parseJaas(`S {\nM required ${text}`, '/etc/jaas.conf'),
        (error: Error) => {
          assert.match(error.message, /^JAAS file \/etc\/jaas.conf (?!.*walnut)/)
          assert.match(error.message, message)
          return true
        },
      )
    }
  })

  it('gets a warning for each line that is not read as it looks', () => {
    for (const [written, clause] of [
      ['\u00a0\u00a0user_b="walnut"', 'a no-break space'],
      ['user_b\u200b="walnut"', 'a zero-width character'],
      ['\ufeffuser_b="walnut"', 'a byte order mark'],
      ['\u2003user_b="walnut"', 'a non-ASCII space'],
      ['\ufffduser_b="walnut"', 'a byte that is not valid UTF-8'],
      ['user_b=“walnut”', 'a typographic quote'],
      ['user_b=‘walnut’', 'a typographic quote'],
      ['user_b="walnut” user_c=“walnut"', 'a typographic quote'],
      ['user_b="walnut\u00a0"', 'a no-break space'],
      ['user_b–c="walnut"', 'a non-ASCII dash'],
      ['// users\u2028user_b="walnut"', 'a Unicode line separator'],
      ['user_b=pecan/walnut', 'a slash outside quotes'],
      ['user_b="pecan\\walnut"', 'a single backslash'],
      ['user_a="walnut"', 'an option replaces an earlier one'],
      ['User_b="walnut"', 'an option defines no user'],
    ] as const) {
      const { warnings } = parseJaas(`S { M required\r\nuser_a="a"\r\n${written}\r\n;};`, 'f')
      assert.match(warnings.join('\n'), new RegExp(`^JAAS file f line 3: ${clause}(?![^]*walnut)`))
    }
  })

  it('gets no warning for letters of any script, or for what is in comments', () => {
    const text =
      '\ufeff// “Users”\u00a0\nS { M required user_jürgen=пароль/* – */ user_b="it’s €\\\\w";};'
    assert.deepEqual(parseJaas(text, 'f').warnings, [])
  })

  it('keeps a stray character in a value', () => {
    assert.equal(valueOf('walnut\u00a0'), 'walnut\u00a0')
  })

  it('is refused with the stray character that breaks its syntax', () => {
    for (const [text, message] of [
      ['M\u00a0required\na="b";};', /In line 1, a no-break space/],
      ['M required\na=“two words”\n;};', /In line 2, a typographic quote/],
      ['M required\na="walnut”;};', /no closing quote. In line 2, a typographic quote/],
    ] as const)
      assert.throws(() => parseJaas(`S { ${text}`, 'f'), { message })
  })

  it('can hold any password', () => {
    const passwords = fc.string({ unit: 'grapheme' }).filter((text) => !text.includes('${'))
    fc.assert(
      fc.property(passwords, (text) => valueOf(`"${text.replaceAll(/["\\]/g, '\\$&')}"`) === text),
    )
  })

  it('is either parsed or refused with a line, whatever it contains', () => {
    const pieces = fc.constantFrom(...'S { M required a = " ; } /* */ // \\ ${ \n'.split(' '), ' ')
    fc.assert(
      fc.property(fc.array(pieces), (parts) => {
        try {
          parseJaas(`S { M required ${parts.join('')}`, 'f')
        } catch (error) {
          assert.match(String(error), /^ConfigError: JAAS file f line \d+: /)
        }
      }),
    )
  })
})
