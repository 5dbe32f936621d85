import assert from 'node:assert/strict'
import { renameSync } from 'node:fs'
import { describe, it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { keeperControlWords, keeperWords } from '@quorate/config/admin/words'
import { getDataResponse, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { epochOf } from '@quorate/protocol/txn/zxid'
import { fourLetterWord as ask, serverState } from '../../../../harness/four-letter-words.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'
import { startEnsemble, threeVoters } from '../../../../harness/in-process-ensemble.ts'
import { startStandalone } from '../server-fixture.ts'

const on = 'quorate.keeperApi=true'
const all = `${on}\n4lw.commands.whitelist=*,csnp,rqld,ydld`
/** A stall of the test process must not cause an election. */
const patient = 'tickTime=2000\nquorate.silentLeaderLimit=30'

function resolve(line: string) {
  const text = `dataDir=/d\nclientPort=2181\n4lw.commands.whitelist=*,ydld\n${line}`
  return resolveConfig({ file: { path: 'zoo.cfg', text } })
}

async function values(port: number, word: string): Promise<Record<string, number>> {
  const text = await ask(port, word)
  assert.match(text, /^(?:\w+\t\d+\n)+$/)
  const entries = [...text.matchAll(/(\w+)\t(\d+)/g)]
  return Object.fromEntries(entries.map(([, name, value]) => [name, Number(value)]))
}

async function assertFlagsMatchNode(port: number): Promise<void> {
  const client = await RawSession.open(port)
  const request = { path: '/keeper/feature_flags', watch: false }
  const { data } = await client.ask(OpCode.getData, pathWatchRequest, request, getDataResponse)
  await client.close()
  const bits = [...data!].map((byte) => byte.toString(2).padStart(8, '0')).join('')
  const flags = await values(port, 'ftfl')
  assert.equal(Object.keys(flags)[0], 'filtered_list')
  assert.equal(Object.values(flags).join('').padEnd(bits.length, '0'), bits)
}

async function assertTakesSnapshot(port: number): Promise<void> {
  const reply = await ask(port, 'csnp')
  assert.match(reply, /^[1-9]\d*$/)
  await until(async () => (await values(port, 'lgif'))['last_snapshot_idx'] >= Number(reply))
}

describe('the words of ClickHouse Keeper', { timeout: 60_000, concurrency: true }, () => {
  it('are unknown without quorate.keeperApi', async (t) => {
    const { port } = await startStandalone(t, '4lw.commands.whitelist=*,csnp,rqld,ydld')
    for (const word of keeperWords) assert.equal(await ask(port, word), '')
  })

  it('are valid in the whitelist only with quorate.keeperApi', () => {
    assert.match(JSON.stringify(resolve('')), /ydld, which enables no command\. It needs quorate/)
    assert.doesNotMatch(JSON.stringify(resolve(on)), /enables no command/)
    assert.match(JSON.stringify(resolve(on)), /"\*,ydld"/)
  })

  it('obey the whitelist', async (t) => {
    const { port } = await startStandalone(t, `${on}\n4lw.commands.whitelist=apiv,rqld`)
    assert.equal(await ask(port, 'apiv'), '2')
    assert.equal(await ask(port, 'rqld'), 'Sent leadership request to leader.')
    for (const word of ['ftfl', 'lgif', 'csnp', 'ydld'])
      assert.match(await ask(port, word), /^\w+ is not executed because .* whitelist\.\n$/)
  })

  it('change nothing under a whitelist of *', async (t) => {
    const { port } = await startStandalone(t, on)
    await assertFlagsMatchNode(port)
    for (const word of keeperControlWords)
      assert.match(await ask(port, word), /not in the whitelist\.\n.* Add \w+ to 4lw/)
  })

  for (const mode of ['', 'quorate.storage=rocksdb', 'quorate.partitions=/t/*'])
    it(`take one snapshot per interval with "${mode}"`, async (t) => {
      const { port, log } = await startStandalone(t, `${all}\n${mode}`)
      await assertFlagsMatchNode(port)
      await assertTakesSnapshot(port)
      const { message } = await log.until('MAINTENANCE_REQUESTED')
      assert.match(message, /^A client at 127\.0\.0\.1 has sent csnp/)
      assert.match(
        await ask(port, 'csnp'),
        /^Failed to schedule snapshot creation task\.\ncsnp is allowed again in \d+ s\.\n$/,
      )
    })

  it('report the log positions, and survive a missing directory', async (t) => {
    const { port, dataDir } = await startStandalone(t, all)
    await (await RawSession.open(port)).close()
    // If the disk is slow to list the files, the reply has the figures of the previous listing.
    await until(async () => (await values(port, 'lgif'))['first_log_idx'] !== 0)
    assert.equal(
      await ask(port, 'lgif'),
      'first_log_idx\t1\nfirst_log_term\t0\nlast_log_idx\t2\nlast_log_term\t0\nlast_committed_log_idx\t2\nleader_committed_log_idx\t2\ntarget_committed_log_idx\t2\nlast_snapshot_idx\t0\n',
    )
    renameSync(`${dataDir}/version-2`, `${dataDir}/away`)
    await ask(port, 'lgif')
    renameSync(`${dataDir}/away`, `${dataDir}/version-2`)
    assert.equal((await serverState(port))?.mode, 'standalone')
  })

  for (const [line, word, reason] of [
    ['admin.snapshot.enabled=false', 'csnp', /admin\.snapshot\.enabled/],
    ['autopurge.purgeInterval=0', 'csnp', /could fill the disk/],
    ['quorate.purgeSizeMb=0', 'csnp', /could fill the disk/],
    ['quorate.admin.readOnly=true', 'ydld', /quorate\.admin\.readOnly/],
    ['', 'ydld', /^Failed to send yield leadership request to leader\.\n.* is standalone/],
  ] as const)
    it(`refuse ${word} on a standalone server with "${line}"`, async (t) => {
      const { port } = await startStandalone(t, `${all}\n${line}`)
      assert.match(await ask(port, word), reason)
    })

  it('move the leadership, and say why they cannot', async (t) => {
    const roles = [...threeVoters, 'observer']
    const { ensemble, leader, follower } = await startEnsemble(t, `${all}\n${patient}`, roles)
    const port = ensemble.port(follower)
    const observer = ensemble.port(4)
    const moved = (word: string) =>
      ensemble
        .log(follower)
        .until('MAINTENANCE_REQUESTED', { where: ({ message }) => message.includes(word) })
    await assertFlagsMatchNode(observer)
    await assertTakesSnapshot(observer)
    assert.match(await ask(observer, 'rqld'), /^Failed to send .*\n.* it is an observer/)
    assert.equal(await ask(port, 'ydld'), 'Sent yield leadership request to leader.')
    assert.equal(await ensemble.leader(), leader)

    const isHealthy = (id: number) => () =>
      ensemble.server(id).parts!.core.inspection.health.failureTolerance === 1
    await until(isHealthy(leader))
    assert.equal(await ask(port, 'rqld'), 'Sent leadership request to leader.')
    await moved('rqld')
    assert.equal(await ensemble.leader(), follower)
    await assertFlagsMatchNode(port)
    const positions = await values(port, 'lgif')
    assert.equal(positions['last_log_term'], epochOf(Number((await serverState(port))!.zxid)))
    assert.ok(positions['first_log_term'] < positions['last_log_term'])

    await until(isHealthy(follower))
    assert.equal(await ask(port, 'ydld'), 'Sent yield leadership request to leader.')
    await moved('ydld')
    assert.notEqual(await ensemble.leader(), follower)

    for (const id of [1, 2, 3]) await ensemble.stop(id)
    await until(() => ensemble.server(4).mode === undefined)
    for (const word of ['ftfl', 'lgif'])
      assert.match(await ask(observer, word), /not currently serving/)
    for (const word of keeperControlWords)
      assert.match(await ask(observer, word), /^Failed to .*\n.* without a leader/)
  })
})
