import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { configKeys, findKey } from '../../src/keys/config-keys.ts'
import { isSecuritySwitch, requirementNames } from '../../src/keys/security-requirements.ts'
import { ConfigError } from '../../src/problems/config-problem.ts'
import { resolveConfig } from '../../src/server-config.ts'
import { withServiceDefaults } from '../../src/sources/service-defaults.ts'
import { minimal, resolveLines } from '../config-fixture.ts'

const property = '-Dzookeeper.sessionRequireClientSASLAuth'
const login = `${property}=true`
const jaas = 'java.security.auth.login.config=/c/jaas.conf\n'
const others = {
  '/c/more.sh': `\nJVMFLAGS="$JVMFLAGS ${login}"`,
  '/c/switch.sh': 'ON=true',
  '/c/flags': `# -Dzookeeper.audit.enable=true\n${login}`,
  '/c/heap.sh': 'JVMFLAGS=-Xmx1g',
}

function withScript(script: string, lines = '') {
  return resolveLines(jaas + lines, { files: { ...others, '/c/java.env': script } })
}

const asService = (line: string) => () => {
  const text = `if true; then\n${line}\nfi`
  return resolveLines(
    jaas,
    withServiceDefaults({}, '/etc/quorate/zoo.cfg', () => text),
  )
}

const readDenied = (path: string) => {
  if (path !== '/c/java.env') return undefined
  throw new ConfigError('CONFIG_UNREADABLE', 'Denied.', { cause: { code: 'EACCES' } })
}

const refusal = (place: string) => ({
  code: 'CONFIG_UNSUPPORTED',
  message: new RegExp(`^${place}: .*Set sessionRequireClientSASLAuth in zoo\\.cfg`),
})

describe('a login requirement that cannot be evaluated', () => {
  for (const [script, place = 'java.env line 1'] of [
    [`if [ -f x ]; then\r\n  SERVER_JVMFLAGS="${login}"\r\nfi`, 'java.env line 2'],
    [`case $A in\n a) export KAFKA_OPTS='-Xmx1g ${login}';;\nesac`, 'java.env line 2'],
    [`f() { JVMFLAGS+=" ${login}"; }\nf`],
    [`f() { local A=${login}; JVMFLAGS=$A; }`],
    [`[ -f x ] && JVMFLAGS=${login}\nJVMFLAGS="$JVMFLAGS -Xmx1g"`],
    [`[ -f x ] && A=${login}\nB="$A"\nJVMFLAGS="\${B}"`],
    [`A=${login}\n[ -f x ] && JVMFLAGS=$A`, 'java.env line 2'],
    [`A=${login}\n[ -f x ] && A=\nJVMFLAGS=$A`, 'java.env line 2'],
    [`[ -f x ] && : \${JVMFLAGS:=${login}}`],
    [`JVMFLAGS="${property}=$(cat /on)"`],
    [`ON=false; [ -f x ] && ON=true; JVMFLAGS=${property}=$ON`],
    [`JVMFLAGS="$(test -f x && echo ${login})"`],
    ['JVMFLAGS="$(cat "$ZOOCFGDIR/flags")"'],
    ['JVMFLAGS=`grep -v "^#" /c/flags | xargs`'],
    ['read JVMFLAGS < /c/flags'],
    [`A=(\n -Xmx1g\n ${login}\n)\nJVMFLAGS="\${A[*]}"`],
    [`read -d '' JVMFLAGS <<END\n${login}\nEND`],
    [`add_flag ${login}`],
    [`for f in ${login}; do JVMFLAGS+=" $f"; done`],
    [`JVMFLAGS = "${login}"`],
    [`JVMFLAGS=-Xmx1g ${login}`],
    [`set JVMFLAGS=${login}`],
    [`A="\nJVMFLAGS=${login}`, 'java.env line 2'],
    ['[ -f /c/more.sh ] && . /c/more.sh', 'more.sh line 2'],
    ['source "$(dirname "$0")/more.sh"', 'more.sh line 2'],
    ['. ./more.sh', 'more.sh line 2'],
    ['for f in /c/heap.sh /c/more.sh; do . "$f"; done', 'more.sh line 2'],
    [`true && . /c/switch.sh; JVMFLAGS=${property}=\${ON:-false}`],
  ])
    it(`stops the start: ${JSON.stringify(script)}`, () => {
      assert.throws(() => withScript(script), refusal(`/c/${place}`))
      for (const value of ['true', 'false'])
        assert.ok(withScript(script, `sessionRequireClientSASLAuth=${value}`).config)
    })

  it('is found in files that a pattern names', () => {
    const directory = scratchDirectory('requirements')
    writeFileSync(`${directory}/java.env`, 'for f in "$ZOOCFGDIR"/*.inc; do . $f; done')
    writeFileSync(`${directory}/a.inc`, `JVMFLAGS=${login}`)
    const file = { path: `${directory}/zoo.cfg`, text: minimal }
    assert.throws(() => resolveConfig({ file, environment: {} }), refusal('.*a.inc line 1'))
  })

  it("stops the start from the service's file, unless systemd applies the line", () => {
    assert.throws(asService(`export JVMFLAGS=${login}`), refusal('/etc/default/quorate line 2'))
    assert.deepEqual(asService(`JVMFLAGS=${login}`)().config.enforceAuthSchemes, ['sasl'])
  })

  it('may be in a file that this user cannot read, which stops the start', () => {
    const file = { path: '/c/zoo.cfg', text: minimal }
    assert.throws(() => resolveConfig({ file, environment: {}, readFile: readDenied }), /Denied/)
  })

  it('is never dropped, whatever surrounds it', () => {
    const pieces = 'if then fi do done case esac { } ( ) && || ; " \' ` $( A= \n'.split(' ')
    const noise = fc
      .array(fc.constantFrom(...pieces), { maxLength: 6 })
      .map((words) => words.join(' '))
    const isKept = fc.property(noise, (before) => {
      const script = `${before}\nJVMFLAGS=${login}\n`
      let schemes: unknown
      try {
        schemes = withScript(script).config.enforceAuthSchemes
      } catch (error) {
        assert.equal((error as ConfigError).code, 'CONFIG_UNSUPPORTED')
        return
      }
      assert.deepEqual(schemes, ['sasl'])
    })
    fc.assert(isKept, { seed: 1, numRuns: 500 })
  })
})

describe('an environment file that drops no protection', () => {
  for (const script of [
    'if [ -z "$HEAP" ]; then JVMFLAGS="-Xmx$(free -m | head -1)m"; fi',
    '[ "$1" = start ] && JVMFLAGS="-Dcom.sun.management.jmxremote.ssl=true -Dzookeeper.snapCount=5"',
    '[ -f /c/heap.sh ] && . /c/heap.sh',
    `# JVMFLAGS=${login}\ntrue && JVMFLAGS=-Xmx1g # ${login}`,
    `true && CLIENT_JVMFLAGS=${login}`,
    `true && UNUSED=${login}`,
    `true && echo "Consider ${login}"`,
    `: <<END\nJVMFLAGS=${login}\nEND`,
    `true && JVMFLAGS=${property}=false`,
    `OFF=false; JVMFLAGS="${property}=$OFF -Xmx$(heap)"`,
    `true && JVMFLAGS=${login}\nJVMFLAGS=-Xmx1g`,
    `JVMFLAGS=${login}\ntrue && JVMFLAGS="$JVMFLAGS -Xmx1g"`,
    `JVMFLAGS="${login} -Dname=$(hostname)"`,
    'true && JVMFLAGS="-Dzookeeper.skipACL=yes -Dzookeeper.admin.enableServer=true"',
    'true && JVMFLAGS=-Dzookeeper.ssl.trustStore.location=/for/the/client',
  ])
    it(`starts: ${JSON.stringify(script)}`, () => {
      assert.equal(withScript(script).config.skipAcl, false)
    })
})

describe('a security switch', () => {
  const members = [1, 2, 3].map((id) => `server.${id}=h${id}:1:2\n`).join('')
  const stores = ['ssl', 'ssl.quorum']
    .flatMap((kind) => [
      `${kind}.keyStore.location=/k.pem\n`,
      `${kind}.trustStore.location=/t.pem\n`,
    ])
    .join('')
  const everything = `${jaas}initLimit=5\nsyncLimit=2\n${members}${stores}secureClientPort=2281\nsslQuorum=true\n`
  const resolve = (line: string) => resolveLines(everything + line, { files: { '/d/myid': '1' } })

  it('is in the table of keys', () => {
    for (const name of requirementNames) assert.equal(findKey(name)?.name, name)
  })

  it('stops the start unless it is true or false', () => {
    const accepted = configKeys.filter(isSecuritySwitch).flatMap(({ name }) =>
      ['ture', '1', ''].flatMap((value) => {
        try {
          resolve(`${name}=${value}`)
          return `${name}=${value}`
        } catch (error) {
          const { message } = error as ConfigError
          return /line \d+: .*Expected true or false/.test(message) ? [] : message
        }
      }),
    )
    assert.deepEqual(accepted, [])
    assert.throws(
      () => resolveLines(jaas, { environment: { JVMFLAGS: property } }),
      /Expected true or false/,
    )
  })

  it('may be decorated', () => {
    for (const value of ['TRUE', '"true"', 'true # since May', 'true '])
      assert.deepEqual(resolve(`sessionRequireClientSASLAuth=${value}`).config.enforceAuthSchemes, [
        'sasl',
      ])
  })

  it('stops the start if its name is misspelt and it demands a protection', () => {
    for (const name of ['sessionRequireClientSaslAuth', 'sessionRequiresClientSASLAuth', property])
      assert.throws(() => resolveLines(`${name}=true`), refusal('/c/zoo.cfg line 3'))
    const jvmFlags = '-DsessionRequireClientSASLAuth=true'
    assert.throws(
      () => resolveLines('', { environment: { JVMFLAGS: jvmFlags } }),
      refusal('JVMFLAGS'),
    )
    assert.throws(() => resolve('ssl.clientHostnameVerfication=true'), /seems to demand/)
  })

  it('may be misspelt if no protection is lost', () => {
    for (const lines of [
      'sessionRequireClientSaslAuth=false',
      'audit.enabled=true\naudit.enable=true',
      'requireClientAuthScheme=sasl',
      'ssl.url=true',
      'sslquorum=true',
    ])
      assert.equal(resolveLines(lines).config.clientPort, 2181)
  })
})
