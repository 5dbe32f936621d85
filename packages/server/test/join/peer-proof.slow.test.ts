/** The proof on the links between members, over real sockets. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { jaasSetting, peerJaas, saslSwitches } from '../../../security/test/peer-sasl/peer-jaas.ts'
import { until } from '../../../../harness/wait.ts'
import { ProofFile } from '../../src/join/proof-file.ts'
import { peerTlsSettings } from '../../../../harness/in-process-ensemble.ts'
import { JoinedServers, type Keys } from './joined-servers.ts'

const timeout = 120_000
const bootstrap = { 'quorate.bootstrap': true }

function keysOf(lines: readonly string[]): Keys {
  return Object.fromEntries(lines.map((line) => line.split('=') as [string, string]))
}

async function assertRefusesUnproven(
  servers: JoinedServers,
  slot: number,
  portCount = 2,
): Promise<void> {
  for (const port of servers
    .peerAddress(slot)
    .split(':')
    .slice(1, 1 + portCount)) {
    const from = servers.logs[slot].lines.length
    await once(connect(Number(port), '127.0.0.1').resume().end(new Uint8Array(32)), 'close')
    await servers.logs[slot].until('PEER_PROOF_FAILED', { from })
  }
}

for (const [engine, keys] of [
  ['zab', keysOf([jaasSetting(peerJaas()), ...saslSwitches])],
  ['raft', { 'quorate.partitions': '/tenants/*', 'quorate.partitions.groups': 1 }],
  ['paxos', {}],
] as const)
  test(
    `${engine}: the proof stays required while a rolling restart changes the secret`,
    { timeout },
    async (t) => {
      const servers = await JoinedServers.create(t, { ...keys, 'quorate.consensus': engine })
      const running = [
        await servers.start(0, bootstrap),
        await servers.start(1, { 'quorate.join': servers.address(0) }),
      ]
      const file = new ProofFile(servers.dataDir(1))
      const [previous] = file.read()!.keys
      const changed = {
        'quorate.joinSecretFile': servers.file('new', 'the next secret of the cluster'),
      }
      for (const slot of [1, 0]) {
        await assertRefusesUnproven(servers, slot)
        await running[slot].stop()
        await servers.start(slot, changed)
        await assertRefusesUnproven(servers, slot)
      }
      for (const log of servers.logs) await log.until('PEER_PROOF_REQUIRED')
      assert.ok(!file.read()!.keys.includes(previous))
      assert.equal(statSync(join(servers.dataDir(1), 'peer-proof.json')).mode & 0o777, 0o600)
    },
  )

test(
  'a member with only a certificate links with one that has a secret',
  { timeout },
  async (t) => {
    const { stores } = await peerTlsSettings()
    const servers = await JoinedServers.create(t, {
      ...keysOf(stores.split('\n')),
      sslQuorum: true,
      portUnification: true,
    })
    await servers.start(0, bootstrap)
    await servers.start(1, {
      'quorate.join': servers.address(0),
      'quorate.joinSecretFile': undefined,
    })
    await assertRefusesUnproven(servers, 0)
  },
)

test(
  'a damaged file keeps the requirement, and removing the file lifts it',
  { timeout },
  async (t) => {
    const servers = await JoinedServers.create(t)
    const path = join(servers.dataDir(0), 'peer-proof.json')
    const founder = await servers.start(0, bootstrap)
    await (await servers.start(1, { 'quorate.join': servers.address(0) })).stop()
    await founder.stop()
    writeFileSync(path, '\0')
    await servers.start(0, {})
    await servers.logs[0].until('PEER_PROOF_REQUIRED')
    rmSync(path)
    await assertRefusesUnproven(servers, 0, 1)
    await servers.logs[0].until('PEER_PROOF_LIFTED')
  },
)

test(
  'a member with server lines requires the proof once a server has joined',
  { timeout },
  async (t) => {
    const servers = await JoinedServers.create(t)
    mkdirSync(servers.dataDir(0))
    writeFileSync(join(servers.dataDir(0), 'myid'), '1')
    await servers.start(0, {
      'server.1': `${servers.peerAddress(0)};${servers.address(0)}`,
      standaloneEnabled: false,
      'quorate.advertise': undefined,
    })
    assert.notEqual(new ProofFile(servers.dataDir(0)).read()?.isRequired, true)
    await servers.start(1, { 'quorate.join': servers.address(0) })
    // The joiner logs nothing if it has copied the requirement from the first server.
    for (const slot of [0, 1])
      await until(() => new ProofFile(servers.dataDir(slot)).read()?.isRequired === true)
    await assertRefusesUnproven(servers, 0)
  },
)
