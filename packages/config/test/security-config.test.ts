import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { digestIdBy } from '@quorate/protocol/client/digest-auth'
import { ConfigError } from '../src/problems/config-problem.ts'
import { replicaOptionsOf } from '../../server/src/lifecycle/server-options.ts'
import { resolveLines, warningsOf } from './config-fixture.ts'

const superDigest = 'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU='

const enforce = (more: string) =>
  warningsOf(resolveLines(`enforce.auth.enabled=true\nenforce.auth.schemes=${more}`))

const idWith = (name: string) =>
  digestIdBy(
    replicaOptionsOf(resolveLines(`DigestAuthenticationProvider.digestAlg=${name}`).config)
      .digestHash,
    'super:test',
  )

describe('a setting that demands or grants access', () => {
  it('is reported if it names a scheme that the server lacks', () => {
    assert.match(enforce('digets'), /names digets, .* reject every client\. Did you mean digest\?/)
    assert.match(enforce('digest,sasl'), /names sasl, .* other schemes/)
    assert.match(
      enforce('digest\nDigestAuthenticationProvider.enabled=false'),
      /reject every client/,
    )
    assert.equal(enforce('digest, ip'), '')
  })

  it('is reported if it lacks its switch', () => {
    assert.match(
      warningsOf(resolveLines('enforce.auth.schemes=digest')),
      /clients need not authenticate/,
    )
  })

  it('is reported if Apache ZooKeeper ignores it and Quorate does not', () => {
    const resolved = resolveLines(`zookeeper.${superDigest}`)
    assert.equal(resolved.config.superDigest, 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=')
    assert.match(warningsOf(resolved), /^CONFIG_APACHE_DIFFERS .*superDigest=<hidden> is in effect/)
    assert.match(
      warningsOf(resolveLines('', { environment: { JVMFLAGS: '-Dzookeeper.skipACL="yes"' } })),
      /does not remove the quotes/,
    )
    assert.equal(warningsOf(resolveLines(superDigest)), '')
  })

  it('is reported if it lowers safety from a variable of another start script', () => {
    const environment = {
      JAVA_OPTS: `-Dzookeeper.skipACL=yes -Dzookeeper.forceSync=no -Dzookeeper.${superDigest}`,
    }
    assert.equal(
      warningsOf(resolveLines('', { environment })).match(/CONFIG_SAFETY_LOWERED/g)?.length,
      3,
    )
  })

  it('is reported if it is a superuser that cannot log in', () => {
    assert.match(
      warningsOf(resolveLines('DigestAuthenticationProvider.superDigest=super:plain')),
      /^CONFIG_AUTH_UNUSABLE/,
    )
  })

  it('prevents the start only if Apache ZooKeeper would have enforced it', () => {
    for (const line of [
      'zookeeper.sessionRequireClientSASLAuth=true',
      'sessionRequireClientSASLAuth=yes',
      'zookeeper.enforce.auth.enabled=true',
      'zookeeper.DigestAuthenticationProvider.digestAlg=MD2',
    ]) {
      assert.match(warningsOf(resolveLines(line)), /has no effect|is not enforced/, line)
    }
    const files = { '/c/java.env': 'JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true' }
    assert.throws(() => resolveLines('', { files }), { code: 'CONFIG_UNSUPPORTED' })
  })

  it('selects the hash of the digest scheme', () => {
    assert.equal(idWith('SHA-1'), 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=')
    assert.equal(idWith('SHA-256'), 'super:wjySwxg860UATFtciuZ1lpzrCHrPeov6SPu/ZD56uig=')
    assert.equal(idWith('SHA3-256'), 'super:cRy/KPYuDpW/dtsepniTMpuiuupnWgdU9txltIfv3hA=')
    assert.throws(() => idWith('MD2'), { code: 'CONFIG_VALUE_INVALID' })
  })
})

/** Everything that the log, an error or --check would show. */
function outputOf(...args: Parameters<typeof resolveLines>): string {
  try {
    const { notices, settings } = resolveLines(...args)
    return JSON.stringify([notices, settings])
  } catch (error) {
    assert.ok(error instanceof ConfigError)
    return JSON.stringify([error.message, error.notices])
  }
}

describe('a secret', () => {
  const keys = [
    'ssl.keyStore.password',
    'ssl.quorum.trustStore.password',
    'ssl.keyStore.pasword',
    'sssl.keyStore.password',
    'metricsProvider.ssl.keyStore.pw',
    'SASLAuthenticationProvider.superPassword',
    'DigestAuthenticationProvider.superDigest',
    'DigestAuthenticationProvider.superDigets',
  ]

  it('is not shown, however its line in zoo.cfg is written', () => {
    for (const key of keys.flatMap((one) => [one, `zookeeper.${one}`])) {
      for (const lines of [
        `${key}=walnut`,
        `${key} walnut`,
        `${key}=walnut\n${key}=walnut2`,
        `${key}="walnut" # walnut`,
        `${key}=\nwalnut`,
        `${key}=a\nwalnut walnut`,
        `${key}walnut`,
        `tickTime=2000\\\n${key}=walnut`,
        `snapCount=20${key}=walnut`,
        `4lw.commands.whitelist=ruok${key}=walnut`,
      ]) {
        assert.doesNotMatch(outputOf(lines), /walnut/, lines)
      }
    }
  })

  it('is not shown if its line is joined to a path or a server line', () => {
    for (const start of ['dataLogDir=/l', 'server.1=h:1:2', 'clientPortAddress=h']) {
      assert.match(
        outputOf(`${start}ssl.keyStore.password=walnut`),
        /^(?!.*walnut).*another setting is joined/,
      )
    }
  })

  it('is hidden in full if its line is joined to a setting without effect', () => {
    for (const start of ['serverCnxnFactory=a.B', 'admin.serverAddress=h', 'dataLogDir=/l']) {
      for (const password of ['my walnut', '<walnut>'])
        assert.doesNotMatch(outputOf(`${start}ssl.keyStore.password=${password}`), /walnut/)
    }
  })

  it('is not shown if it is in the dynamic configuration file', () => {
    for (const rest of ['ssl.keyStore.password=my walnut', '\nssl.keyStore.passwordwalnut']) {
      const files = { '/c/dynamic': `server.1=h:1:2${rest}` }
      assert.match(
        outputOf('dynamicConfigFile=/c/dynamic', { files }),
        /^(?!.*walnut).*dynamic line/,
      )
    }
  })

  it('is not suspected in a host name', () => {
    for (const host of ['zk-secret', 'zk1.credentials', 'password']) {
      const line = `${host}:2888:3888;${host}:2181`
      const { settings } = resolveLines(`server.1=${line}`)
      assert.equal(settings.find(({ name }) => name === 'server.1')?.value, line)
    }
  })

  it('is not shown, whichever other source has it', () => {
    for (const name of keys) {
      const flag = `-Dzookeeper.${name}=walnut`
      const output = outputOf(`${name}=walnut1`, {
        environment: { JVMFLAGS: `${flag}2 walnut3`, KAFKA_OPTS: `${flag}4 @/c/args` },
        files: {
          '/c/args': `${flag}5`,
          '/c/java.env': `A = ${flag}\nSERVER_JVMFLAGS="${flag}$(walnut)"\n[ x ] && JVMFLAGS=${flag}\nB="${flag}`,
        },
        flags: [{ name, value: 'walnut6', origin: '--set' }],
      })
      assert.doesNotMatch(output, /walnut/, name)
    }
  })
})
