import assert from 'node:assert/strict'
import { it } from 'node:test'
import { jvmFlagWarnings } from '../../src/shell/jvm-flags.ts'

it('accepts the usual flags of zkCli without a warning', async () => {
  assert.deepEqual(
    await jvmFlagWarnings({ CLIENT_JVMFLAGS: '-Xmx1g -Djute.maxbuffer=5000000' }),
    [],
  )
})

it('warns that TLS and SASL settings have no effect, without showing a value', async () => {
  const warnings = await jvmFlagWarnings({
    CLIENT_JVMFLAGS: '-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.password=hunter2',
    JVMFLAGS: '-Djava.security.auth.login.config=/etc/jaas.conf',
  })
  assert.equal(warnings.length, 2)
  assert.match(warnings[0], /zookeeper\.client\.secure in CLIENT_JVMFLAGS.*not encrypted/)
  assert.match(warnings[1], /login\.config in JVMFLAGS.*SASL/)
  assert.doesNotMatch(warnings.join(), /hunter2/)
})

it('lets JVMFLAGS override CLIENT_JVMFLAGS, as zkCli.sh does', async () => {
  const warnings = await jvmFlagWarnings({
    CLIENT_JVMFLAGS: '-Dzookeeper.client.secure=true',
    JVMFLAGS: '-Dzookeeper.client.secure=false',
  })
  assert.deepEqual(warnings, [])
})
