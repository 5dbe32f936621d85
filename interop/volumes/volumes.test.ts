/**
 * Three servers with default settings and volumes of 512 MiB take many times that in writes to a tree of 50 MB.
 * `INTEROP_VOLUME_GB` sets the amount, and `INTEROP_MIRROR` selects one mode.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { adminLogin, adminSettings } from '../../harness/admin-api.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { mirrorMode } from '../changes/mirror-mode.ts'

const nodeCount = 500
const valueBytes = 100_000
const writerCount = 50
const passCount = (Number(process.env['INTEROP_VOLUME_GB'] ?? 1) * 1e9) / nodeCount / valueBytes
const noise = randomBytes(2 * valueBytes)
const nodes = Array.from({ length: nodeCount }, (_, node) => node)
const pathOf = (node: number): string => `/tenants/t${node % 10}/n${node}`
const valueOf = (node: number, pass: number): Buffer =>
  noise.subarray(node + pass).subarray(0, valueBytes)

async function backUp(member: EnsembleMember): Promise<void> {
  const [origin] = await member.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  const response = await fetch(`${origin}/commands/snapshot`, {
    headers: { authorization: `digest ${adminLogin}` },
  })
  const body = Buffer.from(await response.arrayBuffer())
  assert.ok(body.length > nodeCount * valueBytes, body.toString('utf8', 0, 500))
}

async function rewriteTree(ensemble: Ensemble, options: object): Promise<void> {
  await using zk = new ZooKeeper(ensemble.connectString, { ...options, codec: 'bytes' })
  for (const node of nodes) await zk.create(pathOf(node), valueOf(node, 0), { createParents: true })
  const leader = await ensemble.awaitLeader()
  const follower = ensemble.members.find((member) => member !== leader)!
  let operations = Promise.resolve()
  const operationByPass = new Map<number, () => Promise<unknown>>([
    [Math.round(0.3 * passCount), () => follower.kill()],
    [Math.round(0.4 * passCount), () => follower.restart()],
    [Math.round(0.7 * passCount), () => backUp(leader)],
  ])
  for (let pass = 1; pass <= passCount; pass++) {
    operations = operations.then(async () => void (await operationByPass.get(pass)?.()))
    const pending = nodes.values()
    const write = async (): Promise<void> => {
      for (const node of pending) await zk.set(pathOf(node), valueOf(node, pass))
    }
    await Promise.all(Array.from({ length: writerCount }, write))
  }
  await operations
}

async function checkVolumes(context: TestContext, mode: string): Promise<void> {
  const { configuration, clientOptions } = mirrorMode(mode)
  await using ensemble = await Ensemble.create({
    ...threeServers,
    configuration: [
      'tickTime=2000',
      ...configuration.filter(
        (line) => !/^(?:tickTime|snap|autopurge|quorate\.storage\.)/.test(line),
      ),
      ...Object.entries(adminSettings).map((setting) => setting.join('=')),
    ],
  })
  const killAll = () => Promise.all(ensemble.members.map((member) => member.kill()))
  await using stack = new AsyncDisposableStack()
  const disks = ensemble.members.map((member) => stack.use(SmallDisk.of(member, 512)))
  stack.defer(async () => void (await killAll()))
  let freeMbMin = Infinity
  stack.use(
    setInterval(() => (freeMbMin = Math.min(freeMbMin, ...disks.map(({ freeMb }) => freeMb))), 10),
  )
  await ensemble.startInOrder([1, 2, 3])
  await rewriteTree(ensemble, clientOptions)
  context.diagnostic(`The least free space was ${Math.floor(freeMbMin)} MiB.`)

  await killAll()
  await ensemble.startInOrder([1, 2, 3])
  for (const member of ensemble.members) {
    await using zk = new ZooKeeper(member.address, clientOptions)
    for (const node of nodes) {
      const { value, stat } = await zk.getWithStat(pathOf(node), { codec: 'bytes' })
      assert.equal(stat.version, passCount)
      assert.ok(valueOf(node, passCount).equals(value!))
    }
    const problems = member
      .log()
      // The test's kills can interrupt a peer's handshake.
      .replaceAll(/^.*PEER_TLS_FAILED.*closed during the handshake.*/gm, '')
      .match(/^.*(DISK_FULL|DISK_LOW|(?<!CONNECT)_FAILED|DAMAGED|ENOSPC).*/gm)
    assert.deepEqual(problems, null)
  }
}

const modes = ['zab', 'zab,rocksdb', 'raft,partitions,tls', 'paxos,rocksdb,partitions']
for (const mode of process.env['INTEROP_MIRROR']?.split(' ') ?? modes)
  test(`small volumes refuse no write, with ${mode}`, { timeout: 1_800_000 }, (context) =>
    checkVolumes(context, mode),
  )
