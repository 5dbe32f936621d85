/** Kerberos logins with a real KDC: zkCli and Quorate's client against Quorate, and Quorate's client against Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import {
  type AsyncSaslMechanism,
  kerberos,
  Perms,
  type SaslOption,
  ZooKeeper,
} from '@quorate/client'
import { startApache } from '../../harness/apache-server.ts'
import { runZkCli } from '../../harness/foreign-programs.ts'
import { Kdc } from '../../harness/kdc.ts'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { SecurityContext } from '../../packages/gssapi/src/native/security-context.ts'

const service = 'zookeeper/localhost'
const rules = 'RULE:[2:$2;$1](batch;.*)s/(.*);(.*)/$2-$1/ RULE:[1:$1@$0](odd@.*) DEFAULT'

describe('Kerberos', { timeout: 240_000 }, () => {
  let kdc: Kdc
  let serverKeytab: string
  let keytab: string
  let jaasFile: string
  let ours: ServerProcess
  let apache: ServerProcess

  before(async () => {
    kdc = await Kdc.start()
    process.env['KRB5_CONFIG'] = kdc.configFile
    serverKeytab = await kdc.addPrincipals(service, 'other/localhost')
    keytab = await kdc.addPrincipals(
      'alice',
      'app/host',
      'app/batch',
      'odd',
      'admin',
      'brief',
      'late',
    )
    jaasFile = join(kdc.directory, 'jaas.conf')
    writeFileSync(
      jaasFile,
      kdc.jaasSection('Server', service, serverKeytab) + kdc.jaasSection('Client', 'alice', keytab),
    )
    const options = {
      configuration: [
        'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
        'kerberos.removeHostFromPrincipal=true',
        'kerberos.removeRealmFromPrincipal=true',
        `security.auth_to_local=${rules}`,
        'superUser=admin',
      ],
      properties: {
        'java.security.auth.login.config': jaasFile,
        'java.security.krb5.conf': kdc.indentedConfigFile(),
      },
    }
    // The server finds its configuration through the property, and needs no directory for a replay cache.
    const missing = join(kdc.directory, 'missing')
    const environment = { KRB5_CONFIG: missing, KRB5RCACHEDIR: missing }
    ours = await startQuorate({ ...options, environment })
    apache = await startApache(options)
  })
  after(async () => {
    await Promise.all([ours?.dispose(), apache?.dispose()])
    await kdc?.stop()
  })

  const as = (principal: string): SaslOption => ({ kerberos: { principal, keytab } })

  async function identity(sasl: SaslOption, server = ours): Promise<string | undefined> {
    await using zk = new ZooKeeper(server.address, { sasl })
    return (await zk.whoAmI()).find(({ authScheme }) => authScheme === 'sasl')?.user
  }

  function refused(sasl: SaslOption, reason: RegExp): Promise<void> {
    return assert.rejects(identity(sasl), (error: { code: string; cause: Error }) => {
      assert.equal(error.code, 'AuthFailed')
      assert.match(error.cause.message, reason)
      return true
    })
  }

  test('Quorate and Apache ZooKeeper give a principal the same identity', async () => {
    const ticketCache = await kdc.ticketCache('alice', keytab)
    for (const server of [ours, apache]) {
      assert.equal(await identity({ kerberos: { keytab } }, server), 'alice')
      assert.equal(await identity({ kerberos: { ticketCache } }, server), 'alice')
      assert.equal(await identity(as('app/host'), server), 'app')
      assert.equal(await identity(as('app/batch'), server), 'app-batch')
      assert.equal(await identity(as('odd'), server), `odd@${kdc.realm}`)
    }
  })

  test('zkCli logs in, and ACLs and the superuser apply', async () => {
    await using admin = new ZooKeeper(ours.address, { sasl: as('admin') })
    await using other = new ZooKeeper(ours.address, { sasl: as('app/host') })
    const acl = [{ perms: Perms.all, id: { scheme: 'sasl', id: 'alice' } }]
    await admin.create('/alice', 'private data', { acl })
    assert.equal(await admin.get('/alice'), 'private data')
    await assert.rejects(other.get('/alice'), { code: 'NoAuth' })
    const properties = {
      'java.security.auth.login.config': jaasFile,
      'java.security.krb5.conf': kdc.configFile,
      'zookeeper.server.principal': service,
    }
    const { output, errors } = await runZkCli(['-server', ours.address, 'get', '/alice'], {
      properties,
    })
    assert.match(output, /^private data$/m, errors)
  })

  test('a client without a usable ticket is told why', async () => {
    await refused(
      { kerberos: { keytab, serviceName: 'none' } },
      /none\/localhost: Server not found/,
    )
    await refused({ kerberos: { keytab, canonicalizeHostName: false } }, /zookeeper\/127\.0\.0\.1/)
    await refused(as('nobody'), /No key table entry found for nobody@/)
    await refused({ kerberos: {} }, /run kinit/)
  })

  test('a ticket for another service, and DIGEST-MD5, are refused', async () => {
    const servicePrincipal = `other/localhost@${kdc.realm}`
    await refused({ kerberos: { keytab, servicePrincipal } }, /server rejected/)
    await ours.program.awaitOutput(/the Kerberos ticket was refused/)
    await refused({ username: 'alice', password: 'secret' }, /server rejected/)
    await ours.program.awaitOutput(/not a Kerberos request/)
  })

  test('a replayed token is refused, even if its unprotected options were changed', async () => {
    let recorded = Buffer.alloc(0)
    const recording: AsyncSaslMechanism = (server) => {
      const exchange = kerberos({ keytab })(server)
      const start = async () => (recorded = Buffer.from(await exchange.start()))
      return { isAsync: true, start, answer: (challenge) => exchange.answer(challenge) }
    }
    assert.equal(await identity(recording), 'alice')
    const withoutMutual = Buffer.from(recorded)
    withoutMutual[recorded.indexOf('a20703050020', 'hex') + 5] = 0
    for (const token of [recorded, withoutMutual]) {
      const start = () => Promise.resolve(token)
      await refused(() => ({ isAsync: true, start, answer: () => undefined }), /server rejected/)
    }
    await ours.program.awaitOutput(/replay of an earlier login[^]*replay of an earlier login/)
  })

  test('a client cannot act as another user (CVE-2026-100252)', async (t) => {
    // oxlint-disable-next-line typescript/unbound-method -- it is called with its object
    const { wrap } = SecurityContext.prototype
    const { mock } = t.mock.method(
      SecurityContext.prototype,
      'wrap',
      function asAdmin(this: SecurityContext, choice: Uint8Array) {
        return wrap.call(this, Buffer.concat([choice, Buffer.from('admin')]))
      },
    )
    assert.equal(await identity(as('alice')), 'alice')
    assert.equal(mock.callCount(), 1)
  })

  test('an unresponsive KDC blocks neither the event loop nor file I/O', async () => {
    await kdc.suspend()
    let settledCount = 0
    const logins = Array.from({ length: 8 }, () =>
      identity(as('late')).finally(() => settledCount++),
    )
    try {
      for (let round = 0; round < 5; round++) {
        await delay(50)
        await readFile(jaasFile)
      }
      assert.equal(settledCount, 0)
    } finally {
      kdc.resume()
    }
    assert.deepEqual(new Set(await Promise.all(logins)), new Set(['late']))
  })

  test('logins outlast the first ticket, with a keytab and with a ticket cache', async () => {
    await kdc.admin('modprinc', '-maxlife', '6 seconds', 'brief')
    assert.equal(await identity(as('brief')), 'brief')
    const ticketCache = await kdc.ticketCache('brief', keytab, '-r', '1h')
    const expired = delay(7000)
    assert.equal(await identity({ kerberos: { ticketCache } }), 'brief')
    await expired
    assert.equal(await identity(as('brief')), 'brief')
    assert.equal(await identity({ kerberos: { ticketCache } }), 'brief')
  })

  test('the server refuses to start with a login that cannot work', async () => {
    const section = kdc.jaasSection('Server', service, serverKeytab)
    const missing = join(kdc.directory, 'missing')
    for (const [jaas, setting, reason] of [
      [section.replace(serverKeytab, missing), '', /missing.* (nonexistent|not found)/],
      [section.replace(service, 'none/localhost'), '', /No key table entry found for none/],
      [section.replace(/principal=.*;/, ';'), '', /principal is missing/],
      [section.replace('useKeyTab=true', ''), '', /Set useKeyTab=true/],
      [section, `java.security.krb5.conf=${missing}`, /cannot read java\.security\.krb5\.conf/],
      [section, `java.security.krb5.conf=${kdc.directory}/bad.conf`, /Improper format/],
      [section, 'security.auth_to_local=RULE:[1:$2]', /invalid rule/],
    ] as const) {
      const file = join(kdc.directory, 'zoo.cfg')
      writeFileSync(join(kdc.directory, 'bad.conf'), '[libdefaults\n')
      writeFileSync(`${file}.jaas`, jaas)
      const lines = [`dataDir=${kdc.directory}`, `clientPort=${ours.port}`, setting]
      writeFileSync(file, [...lines, `java.security.auth.login.config=${file}.jaas`].join('\n'))
      const run = await quorate.run(['server', '--check', file])
      assert.match(run.output + run.errors, reason)
      assert.equal(run.status, 2)
    }
  })
})
