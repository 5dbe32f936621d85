/** Unmodified kazoo and Curator share an ensemble that has no JAAS file. Each test continues from the one before. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { ZooKeeper } from '@quorate/client'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { until } from '../../harness/wait.ts'
import {
  type Administer,
  adminLines,
  adminLogin,
  administrator,
  logIn,
  passwordFile,
} from './administrator.ts'
import { Application } from './application.ts'

const resources = new AsyncDisposableStack()
const applications: Application[] = []
const libraries = ['kazoo', 'curator'] as const
let ensemble: Ensemble
let quorate: Administer
let admin: ZooKeeper

async function launch(options: Parameters<typeof Application.launch>[1]): Promise<void> {
  const { port } = ensemble.members[applications.length % 3]!
  const application = resources.use(await Application.launch(port, options))
  applications.push(application)
  await application.run('start', 'first')
  await application.run('work')
}

async function each(step: (application: Application) => Promise<unknown>): Promise<void> {
  await Promise.all(applications.map(step))
}

/** No request of any application may fail during the change, or after it. */
async function whileWorking(change: () => Promise<unknown>): Promise<void> {
  let isDone = false
  const working = until(async () => {
    const isLast = isDone
    await each((it) => it.run('work'))
    return isLast
  })
  await Promise.all([working, change().finally(() => (isDone = true))])
}

async function publish(value: string): Promise<void> {
  await each(({ root }) => admin.set(`${root}/settings`, value))
  await each((it) => it.awaitSettings(value))
}

describe('kazoo and Curator in their own subtrees', { timeout: 300_000 }, () => {
  before(async () => {
    ensemble = resources.use(await Ensemble.start({ ...threeServers, configuration: adminLines }))
    quorate = administrator(ensemble.connectString)
    admin = resources.use(await logIn(ensemble.connectString, adminLogin))
  })
  after(() => resources.disposeAsync())

  test('keep working with addAuth while the proposed grants are added and enforced', async () => {
    await quorate('grants mode report')
    for (const library of libraries)
      await launch({ library, mechanism: 'digest', user: library, root: `/apps/${library}` })
    await whileWorking(async () => {
      for (const { user } of applications)
        await quorate(`users add ${user} --password-file`, passwordFile('first'))
      const report = await quorate('grants report')
      const proposals = report.match(/grants add .*/g) ?? []
      const paths = proposals.map((it) => it.split(' ')[3]!)
      assert.deepEqual(paths.toSorted(), ['/apps/curator', '/apps/kazoo'], report)
      for (const proposal of proposals) await quorate(proposal)
      await quorate('grants mode enforce')
    })
    await publish('enforced')
  })

  test('start with SASL below a parent that does not exist', async () => {
    for (const library of libraries) {
      const user = `${library}-sasl`
      const root = `/${library}/production/billing`
      await quorate(`users add ${user} --password-file`, passwordFile('first'))
      await quorate(`grants add ${user} ${root} --allow write`)
      await launch({ library, mechanism: 'sasl', user, root })
    }
    await publish('started')
  })

  test('see a change that they missed before a reconnect', async () => {
    for (const { proxy } of applications) proxy.dropReplies()
    await each(({ root }) => admin.set(`${root}/settings`, 'missed'))
    await ensemble.awaitEqualZxids()
    for (const { proxy } of applications) proxy.cut()
    await each((it) => it.awaitSettings('missed'))
    await publish('reconnected')
  })

  test('have been refused nothing so far', async () => {
    assert.deepEqual(JSON.parse(await quorate('grants report --json')).refusals, [])
  })

  test("cannot read, watch or change each other's open nodes", async () => {
    await each(async (visitor) => {
      for (const { root } of applications.filter((it) => it !== visitor))
        await visitor.run('visit', `${root}/settings`)
    })
  })

  test('keep their sessions during a rotation, and their ACLs after it', async () => {
    await whileWorking(async () => {
      for (const { user } of applications)
        await quorate(`users rotate ${user} --keep-old 1h --password-file`, passwordFile('second'))
    })
    await each((it) => it.run('start', 'second'))
    await each((it) => it.run('work'))
  })

  test('lose their locks when they are removed, while the others keep working', async () => {
    while (applications.length > 0) {
      const removed = applications.pop()!
      await removed.run('hold')
      await whileWorking(() => quorate(`users remove ${removed.user} --end-sessions`))
      await admin.sync()
      // Curator's parent is a container, which may be gone too.
      assert.equal((await admin.exists(`${removed.root}/locks/job`))?.numChildren ?? 0, 0)
    }
  })
})
