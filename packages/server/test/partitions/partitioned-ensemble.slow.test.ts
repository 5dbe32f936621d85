/** Partitioned ensembles over real sockets and files. */
import assert from 'node:assert/strict'
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { describe, it } from 'node:test'
import { DiskError } from '@quorate/log/disk/memory-file'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type Machine, thisMachine } from '../../src/machine.ts'
import { realDirectoryTree } from '../../src/storage/group-directories.ts'
import { machineThatOpens } from '../ensemble/held-disk.ts'
import { jaasSetting, saslSwitches } from '../../../security/test/peer-sasl/peer-jaas.ts'
import { assertReadable, create, placed, untilGroupsServe } from './placed-units.ts'
import {
  createEnsemble,
  peerTlsSettings,
  threeVoters,
} from '../../../../harness/in-process-ensemble.ts'
import { until } from '../../../../harness/wait.ts'

const partitioned =
  'quorate.partitions=/t/*\nquorate.partitions.groups=1\nquorate.partitions.threads=true'
/** Its groups run on the main thread, which spares each of them the time to compile the sources. */
const unthreaded = { ...thisMachine }

describe('a partitioned ensemble', { timeout: 120_000 }, () => {
  it('serves a unit over TLS and SASL from every member, also after a restart', async (t) => {
    const { stores } = await peerTlsSettings()
    const lines = [partitioned, 'sslQuorum=true', stores, jaasSetting(), ...saslSwitches]
    const ensemble = await createEnsemble(t, lines.join('\n'), [...threeVoters, 'observer'])
    const startAll = async (first: Machine): Promise<void> => {
      for (const id of ensemble.ids) await ensemble.start(id, id === 1 ? first : unthreaded)
      for (const id of ensemble.ids) await untilGroupsServe(ensemble.server(id), 1)
    }
    await startAll(thisMachine)
    const observer = ensemble.server(4)
    await create(observer, '/t', '/t/a')
    assert.deepEqual(await placed(observer, ['/t/a']), [1])
    assert.deepEqual(observer.parts!.core.partitions!.node.placement.groups[0].hosts, [1, 2, 3])
    for (const id of ensemble.ids) await create(ensemble.server(id), `/t/a/${id}`)
    const client = await ensemble.client(4)
    await client.create('/t/a/own', '', 1)
    await client.call(OpCode.exists, pathWatchRequest, { path: '/t/a/own', watch: true })
    const inspectionOf = (id: number) => ensemble.server(id).parts!.core.inspection
    assert.deepEqual(
      ensemble.ids.map((id) => inspectionOf(id).view().watchCount),
      [0, 0, 0, 1],
    )
    await until(async () => {
      const listing = await inspectionOf(4).listEphemerals()!
      return listing.pathsBySessionId.get(client.sessionId)?.join() === '/t/a/own'
    })
    await until(() => {
      // A replica that starts late joins as an observer, and records no election.
      const { serving, unavailableTime, thread } = inspectionOf(1).groupFigures().at(1) ?? {}
      return serving !== undefined && unavailableTime!.count > 0 && thread!.busyMs > 0
    })
    client.abandon()
    await ensemble.stopAll()

    await startAll(unthreaded)
    const paths = ensemble.ids.map((id) => `/t/a/${id}`)
    for (const id of ensemble.ids) await assertReadable(ensemble.server(id), ...paths)
  })

  it('makes room for a repair that fills the disk before the groups have loaded', async (t) => {
    const ensemble = await createEnsemble(t, partitioned)
    for (const id of ensemble.ids) await ensemble.start(id, unthreaded)
    await untilGroupsServe(ensemble.server(1), 1)
    await ensemble.stop(1)
    const directory = ensemble.directory(1)
    const snapshot = `${directory}/version-2/snapshot.`
    for (const zxid of [1, 2]) copyFileSync(`${snapshot}0`, `${snapshot}${zxid}`)
    writeFileSync(`${directory}/version-2/currentEpoch`, '')
    // The groups load after this deletion, which never ends.
    mkdirSync(`${directory}/groups`, { recursive: true })
    writeFileSync(`${directory}/groups/9.deleting`, '')
    const directoryTree = { ...realDirectoryTree, remove: () => new Promise<void>(() => {}) }
    const full = machineThatOpens((path, open) => {
      if (path.startsWith(snapshot)) throw new DiskError('ENOSPC', 'no space is left')
      return open()
    })
    await ensemble.start(1, { ...full, directoryTree })
    await ensemble.log(1).until('DISK_FULL')
    assert.equal(existsSync(`${snapshot}0`), false)
  })

  it("removes the root group's files if the repair of a data group does not fit", async (t) => {
    const ensemble = await createEnsemble(t, partitioned)
    for (const id of ensemble.ids) await ensemble.start(id, unthreaded)
    await untilGroupsServe(ensemble.server(1), 1)
    for (const path of ['/t', '/t/a']) {
      await create(ensemble.server(1), path)
      await ensemble.server(1).parts!.core.snapshots.take()
    }
    assert.deepEqual(await placed(ensemble.server(1), ['/t/a']), [1])
    await ensemble.stop(1)
    const oldestOfRoot = `${ensemble.directory(1)}/version-2/snapshot.0`
    const group = `${ensemble.directory(1)}/groups/1/version-2`
    assert.ok(existsSync(oldestOfRoot))
    writeFileSync(`${group}/currentEpoch`, '')
    let failureCount = 0
    const tight = machineThatOpens((path, open) => {
      if (!path.startsWith(`${group}/snapshot.`) || !existsSync(oldestOfRoot)) return open()
      failureCount++
      throw new DiskError('ENOSPC', 'no space is left')
    })
    await ensemble.start(1, tight)
    await ensemble.log(1).until('DISK_HAS_ROOM')
    assert.equal(existsSync(oldestOfRoot), false)
    await untilGroupsServe(ensemble.server(1), 1)
    await assertReadable(ensemble.server(1), '/t/a')
    assert.equal(failureCount, 1)
  })

  for (const engine of ['zab', 'raft'])
    it(`refills a founder that has lost its disk, which then votes, with ${engine}`, async (t) => {
      const ensemble = await createEnsemble(t, `${partitioned}\nquorate.consensus=${engine}`)
      for (const id of ensemble.ids) await ensemble.start(id, unthreaded)
      await untilGroupsServe(ensemble.server(1), 1)
      await create(ensemble.server(1), '/t', '/t/a')
      await placed(ensemble.server(1), ['/t/a'])
      await ensemble.stop(1)
      ensemble.wipe(1)
      await ensemble.start(1, unthreaded)
      await ensemble.log(1).until('TERM_STARTED', {
        where: ({ fields }) => fields?.['group'] === 1 && fields['role'] === 'following',
      })
      await untilGroupsServe(ensemble.server(1), 1)
      await create(ensemble.server(1), '/t/a/after')
      await assertReadable(ensemble.server(1), '/t/a', '/t/a/after')
    })

  it('refuses a member that is not partitioned, and logs why', async (t) => {
    const ensemble = await createEnsemble(t, partitioned)
    ensemble.configure(1, { 'quorate.partitions': '' })
    for (const id of [2, 3]) await ensemble.start(id, unthreaded)
    const leader = await ensemble.leader()
    await ensemble.start(1)
    const { message } = await ensemble.log(leader).until('PARTITION_PEER_MISMATCH')
    assert.match(message, /Set the same quorate\.partitions on every member/)
    assert.equal(ensemble.server(1).mode, undefined)
  })
})
