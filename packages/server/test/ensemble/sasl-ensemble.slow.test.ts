/** Ensembles with SASL between their members, over real sockets. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { encodeElectionHello } from '@quorate/protocol/peer/election-hello'
import type { LineLog } from '../../../../harness/line-log.ts'
import { jaasSetting, peerJaas, saslSwitches } from '../../../security/test/peer-sasl/peer-jaas.ts'
import {
  createEnsemble,
  peerTlsSettings,
  type InProcessEnsemble,
} from '../../../../harness/in-process-ensemble.ts'
import { freePort } from '../../../../harness/ports.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'

const timeout = 60_000

const rightJaas = jaasSetting(peerJaas(), 'right.conf')
const required = [rightJaas, ...saslSwitches].join('\n')

async function restartWith(ensemble: InProcessEnsemble, id: number, line: string): Promise<void> {
  await ensemble.stop(id)
  appendFileSync(join(ensemble.directory(id), 'zoo.cfg'), `\n${line}`)
  await ensemble.start(id)
}

function hasLogged(ensemble: InProcessEnsemble, code: string): boolean {
  return ensemble.ids.some((id) => ensemble.log(id).lines.some((line) => line.code === code))
}

/** Sends the bytes to a peer port, and waits until the server closes the connection. @returns the message of its refusal */
async function refusalOf(log: LineLog, port: number, bytes: Uint8Array): Promise<string> {
  const from = log.lines.length
  await once(connect(port, '127.0.0.1').resume().end(bytes), 'close')
  return (await log.until('PEER_SASL_REFUSED', { from })).message
}

describe('an ensemble that requires SASL', () => {
  for (const engine of consensusNames)
    it(`replicates with ${engine}, and refuses a wrong password`, { timeout }, async (t) => {
      const ensemble = await createEnsemble(
        t,
        `${required}\naudit.enable=true\nquorate.consensus=${engine}`,
      )
      await ensemble.startAll()
      await ensemble.assertReplicates('/all')
      for (const port of ['election', 'quorum'] as const) {
        const refusal = await refusalOf(
          ensemble.log(3),
          ensemble.peerPorts(3)[port],
          new Uint8Array(32),
        )
        assert.match(refusal, new RegExp(`on the ${port} port: it did not attempt SASL`))
      }

      const audited = readFileSync(join(ensemble.directory(3), 'zookeeper_audit.log'), 'utf8')
      assert.match(audited, /ip=127\.0\.0\.1\toperation=login\tscheme=peer\tresult=failure/)

      const foreign = peerJaas('guess').replace('"secret"', '"guess"')
      await restartWith(ensemble, 1, jaasSetting(foreign))
      await ensemble.log(1).until('PEER_SASL_FAILED')
      await ensemble
        .log(3)
        .until('PEER_SASL_REFUSED', { where: ({ message }) => message.includes('password') })
      assert.doesNotMatch(await fourLetterWord(ensemble.port(1), 'srvr'), /Mode: /)
      await ensemble.stop(1)
      await ensemble.assertReplicates('/majority')
    })

  it('runs the handshake inside TLS', { timeout }, async (t) => {
    const { stores } = await peerTlsSettings()
    const ensemble = await createEnsemble(t, `${required}\nsslQuorum=true\n${stores}`)
    await ensemble.startAll()
    await ensemble.assertReplicates('/encrypted')
    assert.ok(hasLogged(ensemble, 'PEER_SASL_AUTHENTICATED'))
  })

  it('authenticates observers on the observer master port', { timeout }, async (t) => {
    const port = await freePort()
    const lines = `${required}\nobserverMasterPort=${port}`
    const roles = ['participant', 'participant', 'observer']
    const ensemble = await createEnsemble(t, lines, roles, (id) => `127.0.0.${id}`)
    await ensemble.start(1)
    await ensemble.start(2)
    await ensemble.leader()
    await ensemble.start(3)
    await ensemble.assertReplicates('/observed')
    assert.match(await fourLetterWord(ensemble.port(3), 'mntr'), /^zk_observer_master_id\t1$/m)
    const refusal = await refusalOf(ensemble.log(1), port, new Uint8Array(32))
    assert.match(refusal, /on the observer-master port: it did not attempt SASL/)
  })

  it('does not call back a peer that only sends an initial message', { timeout }, async (t) => {
    const ensemble = await createEnsemble(t, required)
    await ensemble.start(3)
    const port = await freePort()
    const addresses = [{ host: '127.0.0.1', port }]
    const hello = encodeElectionHello({ version: 'oneAddress', serverId: 0, addresses })
    const message = await refusalOf(ensemble.log(3), ensemble.peerPorts(3).election, hello)
    assert.match(message, /claims to be server 0 on the election port: it did not attempt SASL/)
    assert.ok(!ensemble.log(3).lines.some((line) => line.message.includes(`:${port}`)))
  })
})

describe('rolling activation', () => {
  for (const engine of consensusNames)
    it(`keeps a ${engine} ensemble whole after each restart`, { timeout }, async (t) => {
      const ensemble = await createEnsemble(t, `${rightJaas}\nquorate.consensus=${engine}`)
      await ensemble.startAll()
      await ensemble.assertReplicates('/before')
      for (const [step, line] of saslSwitches.entries()) {
        for (const id of ensemble.ids) {
          await restartWith(ensemble, id, line)
          await ensemble.assertReplicates(`/step${step}-server${id}`)
        }
      }
      assert.ok(!hasLogged(ensemble, 'PEER_SASL_UNAUTHENTICATED'))
      assert.ok(hasLogged(ensemble, 'PEER_SASL_AUTHENTICATED'))
    })
})

describe('the start of a member', () => {
  const [enable, learner, server] = saslSwitches
  const onlyServer = jaasSetting(peerJaas().split('\n')[0], 'server-only.conf')
  for (const [lines, code, message] of [
    [[server], 'CONFIG_CONTRADICTION', /serverRequireSasl=true requires quorum.auth.enableSasl/],
    [[learner], 'CONFIG_CONTRADICTION', /learnerRequireSasl=true requires quorum.auth.enableSasl/],
    [[enable, server], 'CONFIG_CONTRADICTION', /requires quorum.auth.learnerRequireSasl=true/],
    [[enable], 'SECURITY_UNUSABLE', /Set java.security.auth.login.config/],
    [[enable, onlyServer], 'SECURITY_UNUSABLE', /server-only.conf has no section "QuorumLearner"/],
    [
      [enable, rightJaas, 'quorum.auth.server.saslLoginContext=Peers'],
      'SECURITY_UNUSABLE',
      /right.conf has no section "Peers"/,
    ],
  ] as const)
    it(`fails with ${message.source}`, async (t) => {
      const ensemble = await createEnsemble(t, lines.join('\n'))
      await assert.rejects(ensemble.start(1), { code, message })
    })
})
