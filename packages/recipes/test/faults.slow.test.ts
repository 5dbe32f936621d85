/** Takes every long-lived recipe through each fault, on a real server. None may end up silently stale, or block other clients. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { nodeWorld } from '@quorate/client/node/node-world'
import { digestId, type SessionLoss, type SessionRenewal, ZooKeeper } from '@quorate/client/core'
import {
  accessAcl,
  accessPath,
  type AccessRules,
  formatAccess,
} from '@quorate/replica/access/access-rules'
import { formatLimits, limitsPath } from '@quorate/replica/admission/limits'
import { until } from '../../../harness/wait.ts'
import { grant, password, user } from '../../replica/test/access/rules-fixture.ts'
import { budgetBytes, FakeGauge } from '../../server/test/memory/fake-gauge.ts'
import { TestClients } from '../../testkit/src/client/test-clients.ts'
import { MemoryMachine } from '../../testkit/src/disk/memory-machine.ts'
import { AdminPort } from '../../testkit/src/server/admin-port.ts'
import { silence } from '../../testkit/src/server/hosted-server.ts'
import { adminSettings, serverConfig } from '../../testkit/src/server/server-settings.ts'
import { TestServer } from '../../testkit/src/server/test-server.ts'
import * as r from '../src/index.ts'
import { AlarmWorld } from './support/alarm-world.ts'
import { LossyWorld } from './support/lossy-world.ts'
import { ephemeralsIn, rows } from './support/running-recipes.ts'

const rules: AccessRules = {
  mode: 'enforce',
  users: [user('app')],
  grants: [grant('user:app', '/app')],
  revocations: [],
}
const rotated = { users: [user('app', { passwords: [password('app', 'second')] })] }
const settings = {
  ...adminSettings({}),
  'DigestAuthenticationProvider.superDigest': digestId('root:secret'),
  'quorate.memoryBytesMax': budgetBytes,
}

async function openScene(t: TestContext, { isPasswordFixed = false, timeout = 6_000 } = {}) {
  const memory = new FakeGauge()
  const machine = Object.assign(new MemoryMachine(), { memory })
  const start = (port: number) =>
    new AdminPort().startServer({ ...serverConfig(port, settings), log: silence, machine })
  const server = new TestServer({ clients: new TestClients(nodeWorld), machine, start, port: 0 })
  await server.start()
  const alarms = new AlarmWorld()
  const network = new LossyWorld()
  const warnings: string[] = []
  const warn = ({ message }: Error): void => void warnings.push(message)
  const world = { ...nodeWorld, clock: alarms.clock, transport: network.transport, warn }
  const zk = new ZooKeeper(server.connectString, { onExpired: 'renew', timeout }, world)
  t.after(() => zk.close({ deadlineMs: 0 }).finally(() => server.close()))
  const other = await server.client()
  await other.addAuth('digest', 'root:secret')
  for (const path of ['/app', '/zookeeper/cluster']) await other.create(path)
  await other.create(accessPath, formatAccess(rules), { acl: accessAcl })
  const login = { text: 'app:first' }
  await zk.addAuth('digest', isPasswordFixed ? login.text : () => login.text)
  const change = (more: Partial<AccessRules>) =>
    other.set(accessPath, formatAccess({ ...rules, ...more }))
  return { server, memory, alarms, network, warnings, zk, other, login, change }
}

async function startRecipes(t: TestContext, options?: Parameters<typeof openScene>[1]) {
  const scene = await openScene(t, options)
  const { zk, other, warnings } = scene
  const all = await Promise.all(
    Object.entries(rows).map(async ([name, start]) => {
      const path = await other.create(`/app/${name.replaceAll(' ', '-')}.row`)
      const hasWarned = (code = '') =>
        warnings.some((one) => one.startsWith(code) && one.includes(path))
      return { name, hasWarned, ...(await start({ zk, other, path })) }
    }),
  )
  await zk.sync()
  /** Waits until each recipe has met the condition. */
  const untilEach = async (
    what: string,
    isMet: (one: (typeof all)[0]) => Promise<boolean> | boolean,
  ) => {
    const left = new Set(all)
    const explain = () => [...left].map(({ name }) => name).join(', ')
    await until(
      async () => {
        for (const one of left) if (await isMet(one)) left.delete(one)
        return left.size === 0
      },
      { what, explain, timeoutMs: 30_000 },
    )
  }
  return {
    ...scene,
    untilEach,
    disturb: () => Promise.all(all.map(async (one) => one.disturb?.())),
    act: () => Promise.allSettled(all.map(async (one) => one.act?.())),
    untilWarned: (code: string, names: readonly string[]) =>
      untilEach(code, (one) => !names.includes(one.name) || one.hasWarned(code)),
  }
}
type Scene = Awaited<ReturnType<typeof startRecipes>>

/** The recipes that create a node in the background, after it was deleted and after an expiry. */
const repairing = [
  'a deposed latch',
  'a selector',
  'a registration',
  'a group member',
  'a party',
  'a partitioner',
  'a heartbeat',
  'a persistent node',
  'a TTL node',
]
const renewing = [...repairing, 'a keep node']

async function expire({ server, zk }: Scene): Promise<void> {
  const renewed = new Promise((resolve) => zk.on('renewed', resolve))
  await server.expire(zk)
  await renewed
}

/** Each begins a fault, lets the recipes meet it, and ends it. */
const faults: Record<string, (scene: Scene) => Promise<void>> = {
  async 'an expiry'(s) {
    await s.disturb()
    await expire(s)
    await s.act()
  },
  async 'full memory'(s) {
    s.memory.live = 92
    await until(() =>
      s.zk.create('/app/probe', '', { sequential: true }).then(
        () => false,
        () => true,
      ),
    )
    await s.disturb()
    await s.act()
    await expire(s)
    await s.untilWarned('SystemError', renewing)
    s.memory.live = 70
  },
  async 'a full disk'(s) {
    s.network.pause()
    await s.disturb()
    s.server.failDisk('ENOSPC')
    await assert.rejects(s.other.create('/refused'), { code: 'NotReadOnly' })
    s.network.resume()
    await s.act()
    await s.untilWarned('NotReadOnly', [...repairing, 'a released mutex'])
    s.server.repairDisk()
    await until(() => s.server.mode === 'standalone')
  },
  'a limit on values': (s) => limited(s, { valueBytes: 0 }, renewing),
  'a limit on watches': (s) => limited(s, { watches: 0 }, repairing),
  async 'a missing grant'(s) {
    await s.change({ grants: [] })
    await s.disturb()
    await s.act()
    await s.untilEach('a report', (one) => (one.showsTrouble ?? one.hasWarned)())
    await s.change({})
  },
  async 'a grant that stays missing'(s) {
    const { sessionId } = s.zk
    const renewed = new Promise<SessionRenewal>((resolve) => s.zk.on('renewed', resolve))
    await s.change({ grants: [] })
    await s.disturb()
    await s.act()
    await untilFreed(s, sessionId)
    assert.equal(((await renewed).cause as SessionLoss).reason, 'removalDenied')
    await s.change({})
  },
  async 'a grant that is missing between two checks'(s) {
    await s.change({ grants: [] })
    await s.disturb()
    await s.change({})
    await s.act()
  },
  async 'an expiry while a grant is missing'(s) {
    await s.change({ grants: [] })
    await s.disturb()
    await s.act()
    await expire(s)
    await s.untilWarned('NoAuth', renewing)
    await s.change({})
  },
  async 'a rotation, with a password function'(s) {
    s.login.text = 'app:second'
    await s.change(rotated)
    await s.disturb()
    await s.act()
  },
  async 'a rotation, with a password function that is late'(s) {
    await lockOut(s)
    s.login.text = 'app:second'
  },
  async 'a rotation, with a fixed password'(s) {
    await lockOut(s)
    await s.change({})
  },
}

async function limited(s: Scene, bound: object, refused: readonly string[]): Promise<void> {
  await s.other.create(
    limitsPath,
    formatLimits([{ kind: 'path', subject: '/app', isReportOnly: false, ...bound }]),
  )
  await s.disturb()
  await s.act()
  await expire(s)
  await s.untilWarned('QuotaExceeded', refused)
  await s.other.delete(limitsPath)
}

function untilFreed({ other }: Scene, sessionId: bigint | undefined) {
  return until(async () => (await ephemeralsIn({ other, path: '/app' }, sessionId)).length === 0)
}

/** Ends the client's password. The client must say so, and give up all its places. */
async function lockOut(s: Scene): Promise<void> {
  const { sessionId } = s.zk
  await s.change(rotated)
  await s.disturb()
  await s.act()
  await untilFreed(s, sessionId)
  // A consumer has no place to give up, so it waits as through any outage.
  await s.untilEach(
    'a report',
    (one) => one.name.endsWith('queue') || (one.showsTrouble?.() ?? true),
  )
  assert.match(s.warnings.join(), /cannot log in again/)
}

describe('every long-lived recipe', { concurrency: 3 }, () => {
  for (const [name, fault] of Object.entries(faults))
    it(`resumes or gives up its place after ${name}`, async (t) => {
      const scene = await startRecipes(t, { isPasswordFixed: name.includes('fixed') })
      await fault(scene)
      await scene.untilEach('recovery', (one) => one.isWell())
    })

  it('leaves no timer when its client is closed during a fault', async (t) => {
    const s = await startRecipes(t)
    await s.change({ grants: [] })
    await s.disturb()
    await s.act()
    await s.untilEach('a report', (one) => (one.showsTrouble ?? one.hasWarned)())
    await s.zk.close()
    await s.other.sync()
    assert.deepEqual(s.alarms.delaysMs, [])
  })

  it('fails at once if its first call is denied', async (t) => {
    const { zk } = await openScene(t)
    const path = '/denied/a'
    const calls = [
      new r.Mutex(zk, path).acquire(),
      new r.LeaderLatch(zk, path).start(),
      new r.LeaderSelector(zk, path, () => {}).start(),
      new r.Barrier(zk, path).wait(),
      r.queue(zk, path).take(),
      r.cache(zk, path).ready(),
      r.persistentNode(zk, path, '').ready(),
      r.persistentTtlNode(zk, path, '', { ttlMs: 1_000 }).ready(),
      r.setPartitioner(zk, path, { items: ['a'] }).next(),
    ]
    await Promise.all(calls.map((call) => assert.rejects(call, { code: 'NoAuth' })))
  })
})

it('a latch steps down as soon as a guarded write shows that its grant is missing', async (t) => {
  const { zk, change } = await openScene(t, { timeout: 600_000 })
  const latch = new r.LeaderLatch(zk, '/app/latch')
  await latch.start()
  const { guarded } = await latch.untilLeader()
  await assert.rejects(guarded.create('/denied'), { code: 'NoAuth' })
  await zk.sync()
  assert.ok(latch.isLeader)
  await change({ grants: [] })
  await assert.rejects(guarded.create('/app/a'), { code: 'NoAuth' })
  await until(() => !latch.isLeader)
})

it('a selector outlasts a task whose guarded write has met a missing grant', async (t) => {
  const { zk, change, warnings } = await openScene(t, { timeout: 600_000 })
  let turnCount = 0
  const selector = new r.LeaderSelector(zk, '/app/selector', async ({ guarded }) => {
    if (++turnCount === 1) await change({ grants: [] })
    await guarded.set('/app', '')
  })
  const ended = selector.start()
  await until(() => warnings.join().includes('The leader selector'))
  await change({})
  await until(() => turnCount > 1)
  await Promise.all([selector.close(), ended])
})

it('a release needs no write grant if the node is gone', async (t) => {
  const { zk, other, change } = await openScene(t)
  const held = await new r.Mutex(zk, '/app/lock').acquire()
  await change({ grants: [grant('user:app', '/app', 'read')] })
  await assert.rejects(held.release(), { code: 'NoAuth' })
  await other.delete(held.path)
  await held.release()
})

it('a partitioner that cannot lock its items leaves the party', async (t) => {
  const { zk, other, change } = await openScene(t, { timeout: 3_000 })
  const run = async () => {
    for await (const { items } of r.setPartitioner(zk, '/app/p', { items: ['a'], settleMs: 0 })) {
      const lock = `/app/p/locks/${items[0]}`
      await other.delete(`${lock}/${(await other.children(lock))[0]}`)
      await change({
        grants: [grant('user:app', '/app', 'read'), grant('user:app', '/app/p/party')],
      })
    }
  }
  await assert.rejects(run(), { code: 'NoAuth' })
  const left = () => ephemeralsIn({ other, path: '/app' }, zk.sessionId)
  // No grant allows the removal of the division yet.
  assert.deepEqual(await left(), ['/app/p/division'])
  await change({})
  await until(async () => (await left()).length === 0)
})
