/** Whole ensembles with TLS between their members. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { describe, it } from 'node:test'
import { connect } from 'node:tls'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { encodeLearnerInfo, learnerProtocolVersion } from '@quorate/protocol/peer/learner-records'
import { PacketType, writeQuorumPacket } from '@quorate/protocol/peer/quorum-packet'
import { bare, loopback, usage } from '../../../security/test/tls/bare-certificates.ts'
import { temporaryFile } from '../server-fixture.ts'
import { freePort } from '../../../../harness/ports.ts'
import {
  createEnsemble,
  peerTlsSettings,
  threeVoters,
} from '../../../../harness/in-process-ensemble.ts'
import { RawSession } from '../../../../harness/raw-session.ts'

const { ca, identity, stores } = await peerTlsSettings()

describe('an ensemble with TLS', { timeout: 120_000 }, () => {
  for (const engine of consensusNames) {
    const settings = `${stores}\nsslQuorum=true\nquorate.consensus=${engine}`

    it(`replicates, fails over and restores an empty observer with ${engine}`, async (t) => {
      const ensemble = await createEnsemble(t, settings, [...threeVoters, 'observer'])
      for (const id of [1, 2, 3]) await ensemble.start(id)
      const large = 'x'.repeat(900_000)
      await ensemble.assertReplicates('/large', large)
      await ensemble.start(4)
      await ensemble.assertReplicates('/observed')
      const client = await RawSession.open(ensemble.port(4))
      assert.equal(await client.get('/large'), large)
      client.abandon()
      await ensemble.stopLeader(await ensemble.leader())
      await ensemble.assertReplicates('/after')
    })

    it(`refuses a member with the certificate of another host with ${engine}`, async (t) => {
      const ensemble = await createEnsemble(
        t,
        settings,
        threeVoters,
        (id) => `127.0.0.${id === 3 ? 3 : 1}`,
      )
      await ensemble.startAll()
      const { fields } = await ensemble.log(1).until('PEER_IDENTITY_REFUSED')
      assert.equal(fields?.['serverId'], 3)
      await Promise.all([1, 2].map((id) => ensemble.log(id).until('TERM_STARTED')))
      assert.ok(!ensemble.log(3).lines.some(({ code }) => code === 'TERM_STARTED'))
    })
  }

  it("refuses a Zab learner that claims another member's ID", async (t) => {
    const settings = `${stores}\nsslQuorum=true`
    const ensemble = await createEnsemble(
      t,
      settings,
      threeVoters,
      (id) => `127.0.0.${id === 3 ? 3 : 1}`,
    )
    for (const id of [1, 2]) await ensemble.start(id)
    const leader = await ensemble.leader()
    const socket = connect({
      host: '127.0.0.1',
      port: ensemble.peerPorts(leader).quorum,
      ca: ca.cert,
      ...identity,
    })
    const info = encodeLearnerInfo({
      serverId: 3,
      protocolVersion: learnerProtocolVersion,
      configVersion: 0,
      capabilities: undefined,
    })
    const packet = new JuteWriter()
    writeQuorumPacket(packet, PacketType.followerInfo, 0, info, 0, info.length)
    socket.on('data', () => assert.fail('the leader answered')).write(packet.copy())
    await once(socket, 'close')
    const { message } = await ensemble.log(leader).until('PEER_IDENTITY_REFUSED')
    assert.match(message, /on the quorum port: it claims to be server 3/)
  })

  it('forms with a key for each role, from two CAs with one name and no key identifiers', async (t) => {
    const authorities = [await bare('CA'), await bare('CA')]
    const trustStore = temporaryFile('both.pem', authorities.map(({ cert }) => cert).join(''))
    const ensemble = await createEnsemble(
      t,
      `sslQuorum=true\nssl.quorum.trustStore.location=${trustStore}`,
    )
    for (const id of ensemble.ids) {
      const location = temporaryFile('split.pem', '')
      for (const role of ['client', 'server'] as const) {
        const { key, cert } = await bare('CA', authorities[id % 2], {
          extensions: [loopback, usage(role)],
        })
        appendFileSync(location, key + cert)
      }
      ensemble.configure(id, { 'ssl.quorum.keyStore.location': location })
    }
    await ensemble.startAll()
    await ensemble.assertReplicates('/split')
  })

  it('serves an observer on the observer master port', async (t) => {
    const port = await freePort()
    const settings = `${stores}\nsslQuorum=true\nobserverMasterPort=${port}`
    const ensemble = await createEnsemble(t, settings, [...threeVoters, 'observer'])
    await ensemble.startAll()
    await ensemble.assertReplicates('/observed')
  })

  it('is reached from plaintext by three rolling restarts', async (t) => {
    const ensemble = await createEnsemble(t, stores)
    await ensemble.startAll()
    const steps = [{ portUnification: true }, { sslQuorum: true }, { portUnification: false }]
    for (const [step, settings] of steps.entries()) {
      for (const id of ensemble.ids) {
        await ensemble.stop(id)
        ensemble.configure(id, settings)
        await ensemble.start(id)
        await ensemble.leader()
      }
      await ensemble.assertReplicates(`/step${step}`)
    }
  })

  it('logs on both sides when plaintext meets TLS', async (t) => {
    const ensemble = await createEnsemble(t, stores)
    ensemble.configure(2, { sslQuorum: true })
    for (const id of [1, 2]) await ensemble.start(id)
    assert.match(
      (await ensemble.log(1).until('PEER_SPOKE_TLS')).message,
      /election port, which is plaintext/,
    )
    assert.match((await ensemble.log(2).until('PEER_SPOKE_PLAINTEXT')).message, /requires TLS/)
    assert.match(
      (await ensemble.log(2).until('PEER_TLS_FAILED')).message,
      /as a plaintext port does/,
    )
  })

  it('does not start without a key store', async (t) => {
    const ensemble = await createEnsemble(t, 'sslQuorum=true')
    await assert.rejects(ensemble.start(1), /ssl\.quorum\.keyStore\.location is not set/)
  })
})
