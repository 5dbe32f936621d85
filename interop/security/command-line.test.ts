/** `quorate shell` and `quorate bench` log in to Apache ZooKeeper with Kerberos, over TLS with files from `quorate certificates`. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startApache } from '../../harness/apache-server.ts'
import type { Command } from '../../harness/child-program.ts'
import { propertyFlags } from '../../harness/foreign-programs.ts'
import { Kdc } from '../../harness/kdc.ts'
import { quorate } from '../../harness/quorate-server.ts'

async function run(
  args: readonly string[],
  environment: Command['environment'] = {},
): Promise<string> {
  const { status, output, errors } = await quorate.run(args, { environment })
  assert.equal(status, 0, errors)
  return output
}

test(
  'the commands connect to Apache ZooKeeper with TLS and Kerberos',
  { timeout: 180_000 },
  async (t) => {
    const kdc = await Kdc.start()
    t.after(() => kdc.stop())
    const file = (name: string): string => join(kdc.directory, name)
    const keytab = await kdc.addPrincipals('zookeeper/localhost', 'alice')
    const sections = [
      kdc.jaasSection('Server', 'zookeeper/localhost', keytab),
      kdc.jaasSection('Client', 'alice', keytab),
    ]
    writeFileSync(file('jaas.conf'), sections.join(''))
    await run(['certificates', 'localhost', '--out', kdc.directory])
    const properties = {
      'java.security.auth.login.config': file('jaas.conf'),
      'java.security.krb5.conf': kdc.indentedConfigFile(),
    }
    await using apache = await startApache({
      configuration: [
        ...readFileSync(file('server-localhost.cfg'), 'utf8').match(/^ssl\..*/gm)!,
        'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
        'client.portUnification=true',
        // Apache ZooKeeper 3.8 registers this provider by itself only for secureClientPort.
        'authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider',
        'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
        'sessionRequireClientSASLAuth=true',
      ],
      properties,
    })

    const connection = [
      '--server',
      `localhost:${apache.port}`,
      '--tls-ca',
      file('ca.pem'),
      '--tls-cert',
      file('client-admin.pem'),
    ]

    const identities = await run(['shell', ...connection, 'whoami'], {
      CLIENT_JVMFLAGS: propertyFlags(properties).join(' '),
    })
    assert.match(identities, /x509: CN=admin/)
    assert.match(identities, /sasl: alice/)

    const load = 'bench load --json --threads 2 --connections 2 --keys 5 --warm-up 0 --seconds 0.1'
    const login = ['--kerberos-principal', 'alice', '--kerberos-keytab', keytab]
    // The realm and its KDC come only from properties.
    const text = readFileSync(kdc.configFile, 'utf8')
    writeFileSync(file('bare.conf'), text.replaceAll(/^ *(?:default_realm|kdc) =.*$/gm, ''))
    const address = /^ *kdc = (.*)$/m.exec(text)![1]
    const realm = `-Djava.security.krb5.realm=${kdc.realm} -Djava.security.krb5.kdc=${address}`
    const figures = await run([...load.split(' '), ...connection, ...login], {
      KRB5_CONFIG: file('bare.conf'),
      CLIENT_JVMFLAGS: realm,
    })
    assert.match(figures, /"mode":"load"/)
  },
)
