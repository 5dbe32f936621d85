import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { findJavaOptions } from '../../src/sources/java-options.ts'
import { resolveLines, warningsOf } from '../config-fixture.ts'

const flag = (count: number | string): string => `-Dzookeeper.snapCount=${count}`

function withScript(script: string, environment: Readonly<Record<string, string>> = {}) {
  const resolved = resolveLines('', {
    environment,
    files: { '/c/java.env': script, '/c/more.sh': 'N=7' },
  })
  return { count: resolved.config.snapCount, warnings: warningsOf(resolved) }
}

describe('option variables', () => {
  it('are read in the order in which the JVM receives them, with a warning if they disagree', () => {
    const names =
      `JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS JAVA_OPTS KAFKA_HEAP_OPTS KAFKA_JVM_PERFORMANCE_OPTS KAFKA_GC_LOG_OPTS
      KAFKA_JMX_OPTS KAFKA_LOG4J_OPTS KAFKA_OPTS EXTRA_ARGS _JAVA_OPTIONS`.split(/\s+/)
    for (const [at, name] of names.slice(1).entries()) {
      const resolved = resolveLines('', { environment: { [names[at]]: flag(5), [name]: flag(7) } })
      assert.equal(resolved.config.snapCount, 7)
      assert.equal(
        warningsOf(resolved),
        `CONFIG_SOURCES_DISAGREE ${name}: snapCount=7 overrides 5 from ${names[at]}.`,
      )
    }
  })

  it('cause no warning if they agree or hold only options for the JVM', () => {
    const environment = {
      JVMFLAGS: `${flag(16)} -Xmx1g -Djava.awt.headless=true -Dzookeeper.log.dir=/l -cp /a.jar`,
      KAFKA_OPTS: `${flag('0x10')} -Dssl.protocol=TLS`,
      EXTRA_ARGS: '-name zookeeper -loggc',
    }
    assert.equal(warningsOf(resolveLines('', { environment })), '')
  })

  it('may keep the quotes of a compose file', () => {
    assert.equal(
      resolveLines('', { environment: { KAFKA_OPTS: `"-Xmx1g ${flag(7)} -Da=b"` } }).config
        .snapCount,
      7,
    )
  })

  it('cause a warning for a word that is not an option', () => {
    for (const JVMFLAGS of ['zookeeper.snapCount=7', '–Dzookeeper.snapCount=7', '-Da=stat, ruok']) {
      assert.match(warningsOf(resolveLines('', { environment: { JVMFLAGS } })), /not a Java option/)
    }
  })

  it('may name argument files', () => {
    const files = {
      '/args': `# ${flag(5)}\r\n-Xmx1g "${flag('7\\\n   0')}" # ${flag(9)}\n`,
      '/options': flag(7),
    }
    const resolve = (JDK_JAVA_OPTIONS: string) =>
      resolveLines('', { environment: { JDK_JAVA_OPTIONS }, files })
    assert.equal(resolve('@/args').config.snapCount, 70)
    assert.equal(resolve('-XX:VMOptionsFile=/options').config.snapCount, 7)
    assert.match(warningsOf(resolve('@/missing')), /option file \/missing cannot be read/)
  })

  it("include zkServer.sh's switch for creating directories", () => {
    const environment = { ZOO_DATADIR_AUTOCREATE_DISABLE: '1' }
    assert.equal(resolveLines('', { environment }).config.createsDataDir, false)
  })

  it('of container images are reported', () => {
    assert.match(
      warningsOf(resolveLines('', { environment: { ZOO_ENABLE_AUTH: 'yes' } })),
      /ZOO_ENABLE_AUTH/,
    )
  })
})

describe('environment files', () => {
  it('are read in the order of the start scripts, and each setting knows its line', () => {
    const files = {
      '/c/environment': 'JAVA_OPTS=-Djute.maxbuffer=4096\nN=1',
      '/c/zookeeper-env.sh': `N=\${N}2\nJVMFLAGS=${flag('$N')}`,
      '/c/java.env': 'JVMFLAGS="$JVMFLAGS -Xmx1g"',
    }
    const { settings } = resolveLines('', { files })
    assert.deepEqual(
      settings
        .filter(({ origin }) => origin?.includes(' in '))
        .map(({ name, value, origin }) => [name, value, origin]),
      [
        ['snapCount', '12', 'JVMFLAGS in /c/zookeeper-env.sh line 2'],
        ['jute.maxbuffer', '4096', 'JAVA_OPTS in /c/environment line 1'],
      ],
    )
  })

  it('are also read from ZOOCFGDIR', () => {
    const files = { '/other/java.env': `JVMFLAGS=${flag(7)}` }
    assert.equal(
      resolveLines('', { environment: { ZOOCFGDIR: '/other' }, files }).config.snapCount,
      7,
    )
  })

  it('may use the assignments and expansions of the shell', () => {
    for (const script of [
      `#!/bin/bash\r\nset -e\r\nexport JVMFLAGS='${flag(7)}' # it's a comment \r\n`,
      `JVMFLAGS="-Xmx1g \\\n  ${flag(7)}"`,
      `JVMFLAGS="-Xmx1g\n${flag(7)}\n"; export JVMFLAGS`,
      `JVMFLAGS=-Xmx1g\nJVMFLAGS+=" ${flag(7)}"`,
      `declare -x A=1 JVMFLAGS=-Xmx1g\\ ${flag(7)}`,
      `export "JVMFLAGS=-Xmx1g ${flag(7)}"`,
      `JVMFLAGS="\${JVMFLAGS:-"${flag(7)}"}"`,
      `: \${N:=7}\nJVMFLAGS="\${N:+${flag('$N')}}"`,
      `. "$ZOOCFGDIR/more.sh"\nJVMFLAGS=${flag('${N}')}`,
      `JAVA_HOME=$(dirname "$(which java)")\nJVMFLAGS=${flag(7)}`,
      `SERVER_JVMFLAGS=${flag(7)}\nJVMFLAGS=${flag(5)}\nunset JVMFLAGS`,
      `JVMFLAGS=${flag(7)}\nreturn\nJVMFLAGS=${flag(5)}`,
    ]) {
      assert.deepEqual(withScript(script), { count: 7, warnings: '' }, script)
    }
  })

  it('are never executed, and what cannot be interpreted is reported with its line', () => {
    for (const [script, warning] of [
      [
        `JAVA_OPTS="${flag('$(echo 5)')}"`,
        /line 2: -Dzookeeper\.snapCount is ignored, because its value depends/,
      ],
      ['JAVA_OPTS=`cat flags`', /line 2: an option is ignored/],
      [
        `if true; then\n JVMFLAGS=${flag(5)}\nfi`,
        /line 3: the assignment to JVMFLAGS \(-Dzookeeper\.snapCount\)/,
      ],
      [`[ -f x ] &&\n JVMFLAGS=${flag(5)}`, /line 3: .* depends on a condition/],
      [`case $A in\n a) JVMFLAGS=${flag(5)};;\nesac`, /line 3: .* depends on a condition/],
      [`f() {\n JVMFLAGS=${flag(5)}\n}`, /line 3: .* depends on a condition/],
      [`true && N=5\nJAVA_OPTS=${flag('$N')}`, /line 3: -Dzookeeper\.snapCount is ignored/],
      [`JVMFLAGS=${flag(5)} -Xmx1g`, /line 2: skipped/],
      [`JVMFLAGS = ${flag(5)}`, /line 2: skipped/],
      [`cat <<END\nJVMFLAGS=${flag(5)}\nEND`, /line 2: skipped/],
      ['. /c/missing.sh', /line 2: skipped/],
      ['. /c/java.env', /line 2: skipped/],
      [`JVMFLAGS="${flag(5)}`, /line 2: a quote or bracket is not closed/],
    ] as const) {
      const { count, warnings } = withScript(`KAFKA_OPTS=${flag(7)}\n${script}`)
      assert.equal(count, 7, script)
      assert.match(warnings, warning, script)
    }
  })

  it('are read on after a block', () => {
    const blocks =
      'if a; then b; else c; fi\nfor x in 1 2; do y; done\ncase $A in\n(a|b) c;;\n*) d;;\nesac\nfunction f { g; }'
    assert.equal(withScript(`${blocks}\nJVMFLAGS=${flag(7)}`).count, 7)
  })

  it('may extend JVMFLAGS of the process', () => {
    const script = `JVMFLAGS="$JVMFLAGS ${flag(5)}"`
    assert.equal(withScript(script, { JVMFLAGS: flag(7) }).count, 5)
  })

  it('may replace JVMFLAGS of the process, with a warning for each setting that is lost', () => {
    const { count, warnings } = withScript(`JVMFLAGS=${flag(5)}`, { JVMFLAGS: flag(7) })
    assert.equal(count, 5)
    assert.match(
      warnings,
      /^CONFIG_SOURCE_SKIPPED JVMFLAGS: -Dzookeeper.snapCount is ignored.* with \$JVMFLAGS,/,
    )
  })

  it('keep JVMFLAGS of the process if a command may pass it on', () => {
    const environment = { JVMFLAGS: flag(7) }
    const filtered = 'JVMFLAGS="$(echo $JVMFLAGS | sed s/-Xmx1g//) -Xmx2g"'
    assert.equal(withScript(filtered, environment).count, 7)
    assert.equal(withScript(`JVMFLAGS="$(cat more) ${flag(5)}"`, environment).count, 5)
    assert.match(
      withScript('JVMFLAGS="-Xmx$(cat size)"', environment).warnings,
      /replaces JVMFLAGS/,
    )
  })

  it('prevent the start if they discard a protection in JVMFLAGS of the process', () => {
    const JVMFLAGS = '-Dzookeeper.audit.enable=true'
    assert.throws(() => withScript('JVMFLAGS=-Xmx1g', { JVMFLAGS }), {
      code: 'CONFIG_UNSUPPORTED',
      message: /audit.enable is ignored, because an environment file replaces JVMFLAGS/,
    })
  })

  it('of any content give printable properties and never throw', () => {
    const pieces =
      String.raw`JVMFLAGS= A= -Da= " ' \ $ ( ) { } $A $( # ; & | << if fi export . : :- +`.split(
        ' ',
      )
    const script = fc.array(fc.constantFrom(...pieces, ' ', '\n', '`', '\0'), { maxLength: 30 })
    fc.assert(
      fc.property(script, (parts) => {
        const { properties } = findJavaOptions({}, '/c/zoo.cfg', (path) =>
          path === '/c/java.env' ? parts.join('') : undefined,
        )
        assert.ok(properties.every(({ value }) => !value.includes('\0')))
      }),
      { seed: 1, numRuns: 2_000 },
    )
  })
})
