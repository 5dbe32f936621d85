/** Whole ensembles with TLS between their members. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, describe, it } from 'node:test'
import { connect } from 'node:tls'
import { consensusNames } from '@quorate/consensus'
import {
  encodeLearnerInfo,
  JuteWriter,
  learnerProtocolVersion,
  PacketType,
  writeQuorumPacket,
} from '@quorate/protocol'
import { DevelopmentCa } from '../../../src/security/development-ca.ts'
import { TestEnsemble } from '../../ensemble/test-ensemble.ts'
import { freePorts } from '../../../../../harness/ports.ts'
import { RawClient } from '../../raw-client.ts'
import { bare, loopback, usage } from '../tls/bare-certificates.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-peer-tls-'))
after(() => rmSync(root, { recursive: true }))

const ca = await DevelopmentCa.create()
const identity = await ca.issue({ name: 'peer', hosts: ['127.0.0.1'] })
writeFileSync(join(root, 'peer.pem'), identity.key + identity.cert)
writeFileSync(join(root, 'ca.pem'), ca.cert)
const stores = `ssl.quorum.keyStore.location=${join(root, 'peer.pem')}
ssl.quorum.trustStore.location=${join(root, 'ca.pem')}`

const voters = ['participant', 'participant', 'participant']
const ensembles: TestEnsemble[] = []
afterEach(async () => {
  for (const ensemble of ensembles.splice(0)) await ensemble.stopAll()
})

async function create(roles: readonly string[], settings: string, hostOf?: (id: number) => string) {
  const ensemble = await TestEnsemble.create(mkdtempSync(join(root, 'e')), roles, settings, hostOf)
  ensembles.push(ensemble)
  return ensemble
}

/** Writes through the first running member, and reads through all. */
async function assertReplicates(ensemble: TestEnsemble, path: string, value = path): Promise<void> {
  await ensemble.leader()
  for (const [i, id] of ensemble.running.entries()) {
    const { client } = await RawClient.open(ensemble.port(id))
    if (i === 0) assert.equal((await client.create(path, value)).err, 0)
    await client.sync(path)
    assert.equal(await client.get(path), value)
    client.end()
  }
}

describe('an ensemble with TLS', { timeout: 120_000 }, () => {
  for (const engine of consensusNames) {
    const settings = `${stores}\nsslQuorum=true\nquorate.consensus=${engine}`

    it(`replicates, fails over and restores an empty observer with ${engine}`, async () => {
      const ensemble = await create([...voters, 'observer'], settings)
      for (const id of [1, 2, 3]) await ensemble.start(id)
      const large = 'x'.repeat(900_000)
      await assertReplicates(ensemble, '/large', large)
      await ensemble.start(4)
      await assertReplicates(ensemble, '/observed')
      const { client } = await RawClient.open(ensemble.port(4))
      assert.equal(await client.get('/large'), large)
      client.end()
      const leader = await ensemble.leader()
      const others = ensemble.ids.filter((id) => id !== leader).map((id) => ensemble.log(id))
      const terms = others.map((log) => log.until('TERM_STARTED', { from: log.lines.length }))
      await ensemble.stop(leader)
      await Promise.all(terms)
      await assertReplicates(ensemble, '/after')
    })

    it(`refuses a member with the certificate of another host with ${engine}`, async () => {
      const ensemble = await create(voters, settings, (id) => `127.0.0.${id === 3 ? 3 : 1}`)
      await ensemble.startAll()
      const { fields } = await ensemble.log(1).until('PEER_IDENTITY_REFUSED')
      assert.equal(fields?.['serverId'], 3)
      await Promise.all([1, 2].map((id) => ensemble.log(id).until('TERM_STARTED')))
      assert.ok(!ensemble.log(3).lines.some(({ code }) => code === 'TERM_STARTED'))
    })
  }

  it("refuses a Zab learner that claims another member's ID", async () => {
    const settings = `${stores}\nsslQuorum=true`
    const ensemble = await create(voters, settings, (id) => `127.0.0.${id === 3 ? 3 : 1}`)
    for (const id of [1, 2]) await ensemble.start(id)
    const leader = await ensemble.leader()
    const socket = connect({
      host: '127.0.0.1',
      port: ensemble.quorumPort(leader),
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

  it('forms with a key for each role, from two CAs with one name and no key identifiers', async () => {
    const authorities = [await bare('CA'), await bare('CA')]
    writeFileSync(join(root, 'both.pem'), authorities.map(({ cert }) => cert).join(''))
    const ensemble = await create(
      voters,
      `sslQuorum=true\nssl.quorum.trustStore.location=${join(root, 'both.pem')}`,
    )
    for (const id of ensemble.ids) {
      const location = join(root, `split${id}.pem`)
      for (const role of ['client', 'server'] as const) {
        const { key, cert } = await bare('CA', authorities[id % 2], {
          extensions: [loopback, usage(role)],
        })
        appendFileSync(location, key + cert)
      }
      ensemble.configure(id, { 'ssl.quorum.keyStore.location': location })
    }
    await ensemble.startAll()
    await assertReplicates(ensemble, '/split')
  })

  it('serves an observer on the observer master port', async () => {
    const [port] = await freePorts(1)
    const settings = `${stores}\nsslQuorum=true\nobserverMasterPort=${port}`
    const ensemble = await create([...voters, 'observer'], settings)
    await ensemble.startAll()
    await assertReplicates(ensemble, '/observed')
  })

  it('is reached from plaintext by three rolling restarts', async () => {
    const ensemble = await create(voters, stores)
    await ensemble.startAll()
    const steps = [{ portUnification: true }, { sslQuorum: true }, { portUnification: false }]
    for (const [step, settings] of steps.entries()) {
      for (const id of ensemble.ids) {
        await ensemble.stop(id)
        ensemble.configure(id, settings)
        await ensemble.start(id)
        await ensemble.leader()
      }
      await assertReplicates(ensemble, `/step${step}`)
    }
  })

  it('logs on both sides when plaintext meets TLS', async () => {
    const ensemble = await create(voters, stores)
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

  it('does not start without a key store', async () => {
    const ensemble = await create(voters, 'sslQuorum=true')
    await assert.rejects(ensemble.start(1), /ssl\.quorum\.keyStore\.location is not set/)
  })
})
