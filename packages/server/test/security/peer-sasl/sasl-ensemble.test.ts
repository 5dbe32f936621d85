/** Ensembles with SASL between their members, over real sockets. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, it, type TestContext } from 'node:test'
import { consensusNames } from '@quorate/consensus'
import { encodeElectionHello } from '@quorate/protocol'
import { DevelopmentCa } from '../../../src/security/development-ca.ts'
import { TestEnsemble } from '../../ensemble/test-ensemble.ts'
import { freePorts } from '../../../../../harness/ports.ts'
import type { LineLog } from '../../line-log.ts'
import { ask, RawClient } from '../../raw-client.ts'
import { peerJaas, saslSwitches } from './peer-jaas.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-peer-sasl-'))
after(() => rmSync(root, { recursive: true }))

const voters = ['participant', 'participant', 'participant']
const timeout = 60_000

/** @returns the line of zoo.cfg that names the file */
function jaasFile(name: string, text: string): string {
  writeFileSync(join(root, name), text)
  return `java.security.auth.login.config=${join(root, name)}`
}

const rightJaas = jaasFile('right.conf', peerJaas())
const required = [rightJaas, ...saslSwitches]

async function create(
  t: TestContext,
  lines: readonly string[],
  roles = voters,
  hostOf?: (id: number) => string,
) {
  const directory = mkdtempSync(join(root, 'ensemble-'))
  const ensemble = await TestEnsemble.create(directory, roles, lines.join('\n'), hostOf)
  t.after(() => ensemble.stopAll())
  const zooCfg = (id: number): string => join(directory, `server${id}`, 'zoo.cfg')
  const restart = async (id: number, line: string): Promise<void> => {
    await ensemble.stop(id)
    appendFileSync(zooCfg(id), `\n${line}`)
    await ensemble.start(id)
  }
  const portsOf = (id: number): Record<'quorum' | 'election', number> => {
    const line = new RegExp(String.raw`^server\.${id}=.*:(\d+):(\d+)`, 'm')
    const [, quorum, election] = line.exec(readFileSync(zooCfg(id), 'utf8'))!
    return { quorum: Number(quorum), election: Number(election) }
  }
  return { ensemble, portsOf, restart }
}

/** Writes through the first running member, and reads through all. */
async function assertReplicates(ensemble: TestEnsemble, path: string): Promise<void> {
  await ensemble.leader()
  for (const [index, id] of ensemble.running.entries()) {
    const { client } = await RawClient.open(ensemble.port(id))
    if (index === 0) assert.equal((await client.create(path, 'value')).err, 0)
    await client.sync('/')
    assert.equal(await client.get(path), 'value')
    client.end()
  }
}

function hasLogged(ensemble: TestEnsemble, code: string): boolean {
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
      const { ensemble, portsOf, restart } = await create(t, [
        ...required,
        `quorate.consensus=${engine}`,
      ])
      await ensemble.startAll()
      await assertReplicates(ensemble, '/all')
      for (const port of ['election', 'quorum'] as const) {
        const refusal = await refusalOf(ensemble.log(3), portsOf(3)[port], new Uint8Array(32))
        assert.match(refusal, new RegExp(`on the ${port} port: it did not attempt SASL`))
      }

      const foreign = peerJaas('guess').replace('"secret"', '"guess"')
      await restart(1, jaasFile('foreign.conf', foreign))
      await ensemble.log(1).until('PEER_SASL_FAILED')
      await ensemble
        .log(3)
        .until('PEER_SASL_REFUSED', { where: ({ message }) => message.includes('password') })
      assert.doesNotMatch(await ask(ensemble.port(1), 'srvr'), /Mode: /)
      await ensemble.stop(1)
      await assertReplicates(ensemble, '/majority')
    })

  it('runs the handshake inside TLS', { timeout }, async (t) => {
    const ca = await DevelopmentCa.create()
    const { cert, key } = await ca.issue({ name: 'CN=peer', hosts: ['127.0.0.1'] })
    writeFileSync(join(root, 'keys.pem'), key + cert)
    writeFileSync(join(root, 'trust.pem'), ca.cert)
    const { ensemble } = await create(t, [
      ...required,
      'sslQuorum=true',
      `ssl.quorum.keyStore.location=${join(root, 'keys.pem')}`,
      `ssl.quorum.trustStore.location=${join(root, 'trust.pem')}`,
    ])
    await ensemble.startAll()
    await assertReplicates(ensemble, '/encrypted')
    assert.ok(hasLogged(ensemble, 'PEER_SASL_AUTHENTICATED'))
  })

  it('authenticates observers on the observer master port', { timeout }, async (t) => {
    const [port] = await freePorts(1)
    const lines = [...required, `observerMasterPort=${port}`]
    const roles = ['participant', 'participant', 'observer']
    const { ensemble } = await create(t, lines, roles, (id) => `127.0.0.${id}`)
    await ensemble.start(1)
    await ensemble.start(2)
    await ensemble.leader()
    await ensemble.start(3)
    await assertReplicates(ensemble, '/observed')
    assert.match(await ask(ensemble.port(3), 'mntr'), /^zk_observer_master_id\t1$/m)
    const refusal = await refusalOf(ensemble.log(1), port, new Uint8Array(32))
    assert.match(refusal, /on the observer-master port: it did not attempt SASL/)
  })

  it('does not call back a peer that only sends an initial message', { timeout }, async (t) => {
    const { ensemble, portsOf } = await create(t, required)
    await ensemble.start(3)
    const [port] = await freePorts(1)
    const addresses = [{ host: '127.0.0.1', port }]
    const hello = encodeElectionHello({ version: 'oneAddress', serverId: 0, addresses })
    const message = await refusalOf(ensemble.log(3), portsOf(3).election, hello)
    assert.match(message, /claims to be server 0 on the election port: it did not attempt SASL/)
    assert.ok(!ensemble.log(3).lines.some((line) => line.message.includes(`:${port}`)))
  })
})

describe('rolling activation', () => {
  for (const engine of consensusNames)
    it(`keeps a ${engine} ensemble whole after each restart`, { timeout }, async (t) => {
      const { ensemble, restart } = await create(t, [rightJaas, `quorate.consensus=${engine}`])
      await ensemble.startAll()
      await assertReplicates(ensemble, '/before')
      for (const [step, line] of saslSwitches.entries()) {
        for (const id of ensemble.ids) {
          await restart(id, line)
          await assertReplicates(ensemble, `/step${step}-server${id}`)
        }
      }
      assert.ok(!hasLogged(ensemble, 'PEER_SASL_UNAUTHENTICATED'))
      assert.ok(hasLogged(ensemble, 'PEER_SASL_AUTHENTICATED'))
    })
})

describe('the start of a member', () => {
  const [enable, learner, server] = saslSwitches
  const onlyServer = jaasFile('server-only.conf', peerJaas().split('\n')[0])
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
      const { ensemble } = await create(t, lines)
      await assert.rejects(ensemble.start(1), { code, message })
    })
})
