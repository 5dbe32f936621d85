import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { configKeys } from '../../src/keys/config-keys.ts'
import { isSecuritySwitch } from '../../src/keys/security-requirements.ts'
import type { ServerConfig } from '../../src/server-config.ts'
import { resolveLines, warningsOf } from '../config-fixture.ts'

type Row = readonly [line: string, field: keyof ServerConfig, expected: unknown]

function check(rows: readonly Row[], warning: RegExp): void {
  for (const [line, field, expected] of rows) {
    const resolved = line.startsWith('-D')
      ? resolveLines('', { environment: { JVMFLAGS: line } })
      : resolveLines(line)
    assert.equal(resolved.config[field], expected, line)
    assert.match(warningsOf(resolved), warning, line)
  }
}

describe('a value that Apache ZooKeeper starts with', () => {
  it('is replaced by the default or the nearest valid value, with a warning', () => {
    check(
      [
        ['preAllocSize=64M', 'preAllocBytes', 67_108_864],
        ['snapCount=', 'snapCount', 100_000],
        ['snapCount=1', 'snapCount', 2],
        ['maxClientCnxns=-5', 'maxClientCnxns', 0],
        ['clientPortListenBacklog=-5', 'listenBacklog', -1],
        ['globalOutstandingLimit=0', 'globalOutstandingLimit', 1_000],
        ['snapshot.compression.method=zstd', 'snapshotCompression', 'none'],
        ['forceSync=off', 'forceSync', true],
        ['digest.enabled=on', 'digestEnabled', false],
        ['enforceQuota=constructor', 'enforceQuota', false],
        ['clientPortAddress=', 'clientAddress', '127.0.0.1'],
        ['DigestAuthenticationProvider.superDigest=', 'superDigest', undefined],
        ['-Djute.maxbuffer=4M', 'juteMaxBuffer', 1_048_575],
        ['-Djute.maxbuffer=100', 'juteMaxBuffer', 1_024],
        ['-Djute.maxbuffer=-1', 'juteMaxBuffer', 1_048_575],
        ['-Djute.maxbuffer=0x7fffffff', 'juteMaxBuffer', 1_073_741_823],
        ['-Djute.maxbuffer=4294967296', 'juteMaxBuffer', 1_048_575],
      ],
      /^CONFIG_VALUE_IGNORED [^\n]*$/,
    )
  })

  it('never prevents the start, unless it is that of a security switch', () => {
    const members = [1, 2, 3].map((id) => `server.${id}=h${id}:1:2\n`).join('')
    // An authentication provider that cannot be loaded stops the start on purpose.
    const guarded = /^(quorate\.|db\.autocreate|.*digestAlg|authProvider\.)/
    for (const key of configKeys) {
      const { name, property } = key
      if (property === undefined || guarded.test(name) || isSecuritySwitch(key)) continue
      for (const value of ['', 'x', '-7', '99999999999999999999']) {
        const { config } = resolveLines(`initLimit=5\nsyncLimit=2\n${members}`, {
          environment: { JVMFLAGS: `-D${property.replace('*', 'x')}=${value}` },
          files: { '/d/myid': '1' },
        })
        assert.equal(config.ensemble?.serverId, 1, `${name}=${value}`)
      }
    }
  })

  it('is accepted silently in any notation that Java reads', () => {
    check(
      [
        ['snapshot.compression.method=SNAPPY', 'snapshotCompression', 'snappy'],
        ['-Djute.maxbuffer=#400000', 'juteMaxBuffer', 4_194_304],
        ['-Dfsync.warningthresholdms=20', 'fsyncWarningMs', 20],
        ['-Dznode.container.checkIntervalMs=1', 'containerCheckIntervalMs', 1],
        ['-Dznode.container.maxPerMinute=1', 'containerMaxPerMinute', 1],
        ['enforceQuota=TRUE', 'enforceQuota', true],
      ],
      /^$/,
    )
    assert.equal(
      resolveLines('connection_throttle_drop_increase=5e-1').config.connectionThrottle.dropIncrease,
      0.5,
    )
  })

  it('is still an error on the command line', () => {
    const flags = [{ name: 'preAllocSize', value: '64M', origin: '--set' }]
    assert.throws(() => resolveLines('', { flags }), { code: 'CONFIG_VALUE_INVALID' })
  })

  it('may ask for the TTL format of 3.5.3', () => {
    assert.match(warningsOf(resolveLines('emulate353TTLNodes=true')), /^CONFIG_KEY_INERT .*3\.5\.3/)
  })

  it('may give a standalone server a second client port in its server line', () => {
    const resolved = resolveLines('server.1=h:1:2;2182')
    assert.equal(resolved.config.clientPort, 2181)
    assert.match(warningsOf(resolved), /CONFIG_SOURCES_DISAGREE/)
  })
})

describe('a value that Apache ZooKeeper reads differently', () => {
  it('keeps its meaning, with a warning', () => {
    check(
      [
        ['snapCount=010', 'snapCount', 10],
        ['preAllocSize=0x10', 'preAllocBytes', 16_384],
        ['enforceQuota=yes', 'enforceQuota', true],
        ['zookeeper.snapCount=20', 'snapCount', 20],
        ['jute.maxbuffer=4096', 'juteMaxBuffer', 4_096],
      ],
      /^CONFIG_APACHE_DIFFERS [^\n]*$/,
    )
  })

  it('overrides a property with a warning that says which value Apache ZooKeeper uses', () => {
    const jvmFlags = '-Djute.maxbuffer=8000000'
    const resolved = resolveLines('jute.maxbuffer=4096', { environment: { JVMFLAGS: jvmFlags } })
    assert.equal(resolved.config.juteMaxBuffer, 4_096)
    assert.match(
      warningsOf(resolved),
      /overrides 8000000 from JVMFLAGS\. Apache ZooKeeper would use/,
    )
    assert.equal(
      resolveLines('jute.maxbuffer=8M', { environment: { JVMFLAGS: jvmFlags } }).config
        .juteMaxBuffer,
      8_000_000,
    )
  })
})

describe('quotes and inline comments', () => {
  it('are dropped with a warning', () => {
    check(
      [
        ['tickTime="2000"', 'tickTimeMs', 2_000],
        ['tickTime=2000 # two seconds', 'tickTimeMs', 2_000],
        ["tickTime='2000'\t# two seconds", 'tickTimeMs', 2_000],
        ['tickTime=“2000”', 'tickTimeMs', 2_000],
        ['tickTime=2000\u200b', 'tickTimeMs', 2_000],
        ['clientPortAddress="::1"', 'clientAddress', '::1'],
      ],
      /^CONFIG_VALUE_CLEANED .* was read without (quotes|an inline comment|invisible)/,
    )
  })

  it('never give up durability or access control', () => {
    check(
      [
        ['forceSync="no"', 'forceSync', true],
        ['skipACL=yes # for tests', 'skipAcl', false],
      ],
      /^CONFIG_KEY_INERT /,
    )
  })
})

describe('a misspelling', () => {
  it('of a key gets a suggestion', () => {
    for (const [line, meant] of [
      ['dataLogdir=/l', 'dataLogDir'],
      ['zookeeper.tickTime=1', 'tickTime'],
      ['-Dzookeeper.snapCount=5', 'snapCount'],
      ['purgeInterval=1', 'autopurge.purgeInterval'],
      ['server1=h:1:2', 'server.1'],
    ] as const) {
      assert.ok(warningsOf(resolveLines(line)).endsWith(`Did you mean ${meant}?`), line)
    }
  })

  it('of a property gets a suggestion', () => {
    for (const [flag, meant] of [
      ['-Dzookeeper.jute.maxbuffer=1', 'jute.maxbuffer'],
      ['-Djute.maxBuffer=1', 'jute.maxbuffer'],
      ['-DsnapCount=1', 'zookeeper.snapCount'],
      ['-Dzookeper.skipACL=yes', 'zookeeper.skipACL'],
    ] as const) {
      assert.ok(
        warningsOf(resolveLines('', { environment: { JVMFLAGS: flag } })).endsWith(
          `Did you mean -D${meant}?`,
        ),
        flag,
      )
    }
  })

  it('in the whitelist is explained and enables nothing', () => {
    for (const [value, advice] of [
      ['"*"', 'Remove the quotes.'],
      ['mtnr', 'Did you mean mntr?'],
      ['RUOK', 'Did you mean ruok?'],
      ['ruok mntr', 'Separate the words with commas.'],
      ['ruok # probes', 'Move the comment to its own line.'],
    ] as const) {
      const resolved = resolveLines(`4lw.commands.whitelist=${value}`)
      assert.ok(warningsOf(resolved).endsWith(advice), value)
      assert.deepEqual(resolved.config.fourLetterWords, new Set([value, 'srvr']))
    }
  })
})
