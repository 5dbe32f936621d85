/** A server that was started with `quorate.bootstrap` alone loses its disk, after two others have joined it. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { JoinedServers, type Keys, membersOf } from './joined-servers.ts'
import { until } from '../../../../harness/wait.ts'

const bootstrap = { 'quorate.bootstrap': true }
const autopilot = { 'quorate.autopilot': true, 'quorate.autopilot.stableAfterMs': 0 }

/** Three voters that hold the node `/kept`. The founder is in slot 0. */
async function grownEnsemble(t: TestContext, keys: Keys = {}) {
  const servers = await JoinedServers.create(t, { ...autopilot, ...keys })
  const joining = { 'quorate.join': [0, 1, 2].map((slot) => servers.address(slot)).join(',') }
  const startOthers = () => Promise.all([1, 2].map((slot) => servers.start(slot, joining)))
  const founder = await servers.start(0, bootstrap)
  const others = await startOthers()
  await until(() => [founder, ...others].every((server) => membersOf(server) === '1v 2v 3v'))
  await using client = new ZooKeeper(servers.address(0), { deadlineMs: 60_000 })
  await client.create('/kept', 'yes')
  const memberFiles = () =>
    readdirSync(servers.directory).filter((name) => name.startsWith('quorate-members-'))
  return {
    servers,
    founder,
    others,
    startOthers,
    memberFiles,
    loseDataDirectory: () => rmSync(servers.dataDir(0), { recursive: true }),
    /** Only the configuration and the secret are installed again. */
    loseMachine: () => {
      rmSync(servers.dataDir(0), { recursive: true })
      for (const name of memberFiles()) rmSync(join(servers.directory, name))
    },
    founderHasData: async () => {
      await using reader = new ZooKeeper(servers.address(0), { deadlineMs: 60_000 })
      return Boolean(await reader.exists('/kept'))
    },
  }
}

describe('a founder without join addresses', { timeout: 240_000 }, () => {
  const modes: readonly Keys[] = [
    ...consensusNames.map((engine) => ({ 'quorate.consensus': engine })),
    { 'quorate.partitions': '/tenants/*', 'quorate.partitions.groups': 2 },
  ]
  for (const keys of modes) {
    test(`joins again after the loss of its machine, with ${Object.entries(keys)[0].join('=')}`, async (t) => {
      const { servers, founder, others, ...ensemble } = await grownEnsemble(t, keys)
      await until(() =>
        [founder, ...others].every((it) => !it.parts!.core.inspection.health.notReady),
      )
      await founder.halt()
      ensemble.loseMachine()
      await servers.start(0, bootstrap)
      assert.equal(await ensemble.founderHasData(), true)
      await until(() => membersOf(others[0]) === '2v 3v 4v')
    })
  }

  test('joins again after it was removed, and the others have restarted', async (t) => {
    const { servers, founder, others, ...ensemble } = await grownEnsemble(t)
    await founder.halt()
    ensemble.loseMachine()
    await servers.leave(1, { serverId: 1, uuid: undefined })
    await until(() => others.every((server) => !membersOf(server).includes('1')))
    await Promise.all(others.map((server) => server.stop()))
    await ensemble.startOthers()
    await servers.start(0, bootstrap)
    assert.equal(await ensemble.founderHasData(), true)
  })

  test('waits for as long as the others are down', async (t) => {
    const { servers, founder, others, ...ensemble } = await grownEnsemble(t)
    await Promise.all([founder, ...others].map((server) => server.halt()))
    ensemble.loseDataDirectory()
    const start = servers.start(0, bootstrap)
    await servers.logs[0].until('JOIN_WAITING')
    const waiting = servers.logs[0].lines.find(({ code }) => code === 'JOIN_WAITING')!
    assert.match(waiting.message, /quorate-members-\w+\.json.* delete the file/)
    await Promise.all([start, ensemble.startOthers()])
    assert.equal(await ensemble.founderHasData(), true)
  })

  test('stops for good, and keeps its files, if it has created a second ensemble without any evidence', async (t) => {
    const { servers, founder, others, ...ensemble } = await grownEnsemble(t)
    await Promise.all([founder, ...others].map((server) => server.halt()))
    ensemble.loseMachine()
    const second = await servers.start(0, bootstrap)
    await ensemble.startOthers()
    assert.equal((await second.failure).code, 'JOIN_SECOND_ENSEMBLE')
    await second.stop()
    await assert.rejects(servers.start(0, bootstrap), { code: 'JOIN_SECOND_ENSEMBLE' })
    assert.ok(existsSync(join(servers.dataDir(0), 'version-2', 'currentEpoch')))
    ensemble.loseDataDirectory()
    await servers.start(0, bootstrap)
    assert.equal(await ensemble.founderHasData(), true)
  })

  test('creates a new ensemble after it has left', async (t) => {
    const { servers, founder, ...ensemble } = await grownEnsemble(t)
    await servers.leave(0)
    await founder.removed
    assert.deepEqual(ensemble.memberFiles(), [])
    ensemble.loseDataDirectory()
    await servers.start(0, bootstrap)
    assert.equal(await ensemble.founderHasData(), false)
  })

  test('creates a new ensemble with a new join secret', async (t) => {
    const { servers, founder, ...ensemble } = await grownEnsemble(t)
    await founder.halt()
    ensemble.loseDataDirectory()
    servers.file('secret', 'the secret of another ensemble')
    await servers.start(0, bootstrap)
    assert.equal(await ensemble.founderHasData(), false)
  })

  test('deletes its records once its join addresses name a member', async (t) => {
    const { servers, founder, others, memberFiles } = await grownEnsemble(t)
    const founders = () =>
      others[0].parts!.views.autopilot.autopilot!.registry()?.founders?.length ?? 0
    assert.deepEqual([memberFiles().length, founders()], [1, 1])
    await founder.stop()
    await servers.start(0, { ...bootstrap, 'quorate.join': servers.address(1) })
    await until(() => others[0].mode !== undefined && memberFiles().length + founders() === 0)
  })
})
