/** A client without a verified login sees and changes nothing through an extension that it could not with Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { askToForget } from '@quorate/client/changes/undo-calls'
import { Perms, readAcl } from '@quorate/protocol/client/acl'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { OpCode, type OpName } from '@quorate/protocol/client/op-code'
import { formatLimits, limitsPath } from '@quorate/replica/admission/limits'
import { until } from '../../../../harness/wait.ts'
import { placed } from '../partitions/placed-units.ts'
import { startStandalone } from '../server-fixture.ts'
import { askAnonymously, closedPath, rulesByOperation } from './operation-rules.ts'

/** Every name and value that only the administrator may see contains it. */
const secret = 'hush'
const login = 'super:password'
const loadPath = '/zookeeper/cluster/load'
const paths = [
  closedPath,
  '/t/open',
  '/t/open/gone',
  '/zookeeper/cluster',
  limitsPath,
  loadPath,
  '/zookeeper/cluster/access',
  '/zookeeper/cluster/forgotten',
  '/zookeeper/partitions',
  '/zookeeper',
  '/t',
  '/',
]
/** An anonymous client may delete these with ZooKeeper too. */
const deletablePaths = ['/t/open', '/t/open/gone', '/t', '/']

/** ClickHouse Keeper's operations begin here, and Quorate's own follow. */
const firstExtension = 500
const extensions = (Object.keys(OpCode) as OpName[]).filter(
  (name) => OpCode[name] >= firstExtension,
)

async function sceneOf(t: TestContext, lines: string) {
  const { server, port } = await startStandalone(
    t,
    `DigestAuthenticationProvider.superDigest=${digestId(login)}\n${lines}`,
  )
  const root = new ZooKeeper(`127.0.0.1:${port}`, { timeout: 30_000 })
  await root.addAuth('digest', login)
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId(login) } }]
  const listable = [...acl, ...readAcl]
  await root.create('/t', '', { acl: listable })
  await root.create(closedPath, secret, { acl })
  await root.create(`${closedPath}/${secret}`, secret, { acl })
  await root.create('/t/open', `old ${secret}`)
  const gone = ['/t/open/gone', `/t/open/${secret}`, `/t/${secret}-unit`]
  for (const path of gone) await root.create(path, secret)
  if (lines.includes('partitions')) await placed(server, [closedPath, '/t/open', gone[2]])
  for (const path of gone) await root.delete(path)
  await root.set('/t/open', 'present')
  await until(async () => (await askToForget(root, gone[1])).code === 'ok')
  // Earlier releases have stored these two with an open ACL.
  const limits = formatLimits([
    { kind: 'identity', subject: `digest:${secret}`, sessions: 5, isReportOnly: false },
  ])
  await root.create(limitsPath, limits, { acl: readAcl })
  await root.create(loadPath, secret, { acl: readAcl })
  return { root, port }
}

/** The values that the operations could have changed. */
function stateOf(root: ZooKeeper): Promise<unknown[]> {
  const kept = [closedPath, `${closedPath}/${secret}`, limitsPath, loadPath]
  return Promise.all([...kept, '/zookeeper/cluster/forgotten'].map((path) => root.get(path)))
}

describe('an anonymous client', () => {
  it('has a stated rule for every extension', () => {
    assert.deepEqual(Object.keys(rulesByOperation).toSorted(), extensions.toSorted())
  })

  const partitions = 'quorate.partitions=/t/*\nquorate.partitions.groups=2'
  const keeper = 'quorate.keeperApi=true'
  for (const [mode, lines] of Object.entries({
    standalone: '',
    partitioned: partitions,
    "standalone, with Keeper's API": keeper,
    "partitioned, with Keeper's API": `${partitions}\n${keeper}`,
  }))
    it(`is kept to each rule: ${mode}`, { timeout: 120_000 }, async (t) => {
      const { root, port } = await sceneOf(t, lines)
      await using _ = root
      const before = await stateOf(root)
      for (const name of extensions) {
        const rule = rulesByOperation[name]!
        const isOffered = rule.needs === undefined || lines.includes(rule.needs)
        const expected = (lines.includes(partitions) && rule.onClosedUnit) || rule.onClosed
        for (const path of paths) {
          if (rule.deletes === true && deletablePaths.includes(path)) continue
          const replies = await askAnonymously(port, name, path)
          const context = `${name} on ${path}: ${rule.statement}`
          for (const { text } of replies) assert.ok(!text.includes(secret), `${context}\n${text}`)
          if (path !== closedPath) continue
          const outcomes = new Set(replies.map(({ outcome }) => outcome))
          assert.deepEqual([...outcomes], isOffered ? expected : ['Unimplemented'], context)
        }
      }
      assert.deepEqual(await stateOf(root), before)
      const { entries } = await root.history('/t/open/gone')
      assert.equal(entries.at(-1)!.value, secret)
    })

  for (const lines of ['', partitions, 'skipACL=yes'])
    it(`neither lists, reads nor follows the servers' own nodes: ${lines.split('=')[0] || 'standalone'}`, async (t) => {
      const { root, port } = await sceneOf(t, lines)
      await using _ = root
      await using zk = new ZooKeeper(`127.0.0.1:${port}`)
      assert.deepEqual(await zk.children('/zookeeper/cluster'), [])
      assert.ok((await root.children('/zookeeper/cluster')).includes('limits'))
      for (const name of ['limits', 'load', 'forgotten'])
        await assert.rejects(zk.get(`/zookeeper/cluster/${name}`), { code: 'NoAuth' })

      const events: string[] = []
      await zk.addWatch('/zookeeper', {
        recursive: true,
        listener: (event) => void events.push(event.path),
      })
      // The administrator's page is built first, so that it would be the shared one.
      const streams = [root, zk].map((client) => client.changes('/zookeeper', { recursive: true }))
      for (const stream of streams) await stream.opened()
      await root.set(loadPath, `new ${secret}`)
      await root.create('/zookeeper/quota/end', '')
      assert.equal((await streams[0].next()).value!.path, loadPath)
      assert.equal((await streams[1].next()).value!.path, '/zookeeper/quota/end')
      await until(() => events.length > 0)
      assert.deepEqual(events, ['/zookeeper/quota/end'])
    })
})
