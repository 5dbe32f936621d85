/** The part `commands`: each run starts the `quorate` command, and ends when the process has exited. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import type { ServerProcess } from '../../harness/server-process.ts'
import { type Case, elapsedMs, type Part, type Plan, type Run } from './case.ts'
import {
  branchesOf,
  createTree,
  forEachLeaf,
  largeValue,
  lockCount,
  nodeCount,
  putKeys,
  smallValue,
  type TestServer,
  withEtcd,
  withQuorate,
} from './test-server.ts'

interface Programs {
  readonly quorate: (args: string, check?: Check) => Run
  readonly etcdctl: (args: string, check?: Check) => Run
}

/** The output must have at least `lines` lines, and must match `pattern`. */
interface Check {
  readonly input?: string
  readonly lines?: number
  readonly pattern?: RegExp
}

/** A start takes so little time that single runs vary widely. */
const startRepetitions = 11
const smallCount = 100

export const commands: Part = (plan, time) =>
  withQuorate(plan, (server) =>
    withEtcd(plan, async (etcd) => {
      const environment = { QUORATE_SERVERS: server.address, ETCDCTL_ENDPOINTS: etcd.address }
      const quorate = join(plan.checkout, 'packages/cli/bin/quorate')
      const programs: Programs = {
        quorate: (args, check) => program(quorate, args, check, environment),
        etcdctl: (args, check) => program(plan.etcdctl, args, check, environment),
      }
      await server.zk.create('/key', smallValue)
      for (const each of startCases(programs))
        await time({ ...each, repetitions: startRepetitions })
      for (const count of [smallCount, plan.nodes])
        for await (const each of subtreeCases(programs, { server, etcd, count })) await time(each)
      await time(await locksCase(programs, server, plan))
    }),
  )

function program(file: string, args: string, check: Check = {}, environment = {}): Run {
  const PATH = `${dirname(process.execPath)}:${process.env['PATH']}`
  const env = { ...process.env, ...environment, PATH }
  return async () => {
    const startMs = performance.now()
    const options = { env, maxBuffer: 2 ** 29, timeout: 120_000 }
    const running = promisify(execFile)(file, args.split(' '), options)
    running.child.stdin!.end(check.input)
    const { stdout } = await running
    const ms = performance.now() - startMs
    const isComplete =
      stdout.split('\n').length > (check.lines ?? 0) && check.pattern?.test(stdout) !== false
    assert.ok(isComplete, `The output is incomplete: ${stdout.slice(-200)}`)
    return ms
  }
}

/** The preparation does not count. */
function after(prepare: () => Promise<unknown>, run: Run): Run {
  return () => prepare().then(run)
}

function startCases({ quorate, etcdctl }: Programs): Case[] {
  const small = { pattern: /v{100}/ }
  const large = { pattern: /v{100000}/ }
  const rows: readonly [string, string, Run, Run][] = [
    [
      'set',
      '500 KB',
      quorate('set /key -', { input: largeValue }),
      etcdctl('put /key', { input: largeValue }),
    ],
    ['get', '500 KB', quorate('get /key', large), etcdctl('get /key', large)],
    ['set', '100 bytes', quorate(`set /key ${smallValue}`), etcdctl(`put /key ${smallValue}`)],
    ['get', '100 bytes', quorate('get /key', small), etcdctl('get /key', small)],
    ['lock', 'a free lock', quorate('lock /lock -- true'), etcdctl('lock /lock true')],
    ['status', 'one server', quorate('status'), etcdctl('endpoint status')],
  ]
  return rows.map(([name, input, run, peer]) => ({
    name: `\`quorate ${name}\``,
    input,
    run,
    peersByName: {
      etcdctl: peer,
      ...(input !== '500 KB' && { '`node -e 0`': program(process.execPath, '-e 0') }),
    },
  }))
}

async function* subtreeCases(
  { quorate, etcdctl }: Programs,
  { server, etcd, count }: { server: TestServer; etcd: ServerProcess; count: number },
): AsyncGenerator<Case> {
  const { zk, directory } = server
  const root = `/tree-${count}`
  const file = join(directory, 'tree.json')
  const keys = [...branchesOf(root, count)].flatMap(([, leaves]) => leaves)
  const remove = async (path: string): Promise<void> => {
    if (await zk.exists(path)) await zk.delete(path, { recursive: true })
  }
  const restoring =
    (args: string): Run =>
    async () => {
      await remove(root)
      const ms = await quorate(args)()
      assert.ok((await zk.allChildrenNumber(root)) > count, 'Some nodes are missing.')
      return ms
    }
  const fill = async (): Promise<unknown> => (await zk.exists(root)) ?? createTree(zk, root, count)
  const plainCreate = after(
    () => remove('/plain'),
    () => elapsedMs(() => createTree(zk, '/plain', count)),
  )
  const plainStat: Run = () => elapsedMs(() => forEachLeaf(root, count, (path) => zk.exists(path)))
  // A small subtree costs the client less than the start of any process.
  const start = count === smallCount ? { '`quorate stat`': quorate('stat /key') } : undefined
  const creating = start ?? { 'Creating them': plainCreate }
  const all = { lines: count }
  const list = etcdctl(`get --prefix --keys-only ${root}/`, all)
  const dump = etcdctl(`get --prefix -w json ${root}/`)
  const drop = after(() => putKeys(etcd, keys), etcdctl(`del --prefix ${root}/`))
  const save = after(() => rm(file, { force: true }), quorate(`export ${root} --output ${file}`))
  const rows: readonly [string, Run, Case['peersByName']][] = [
    ['ls -R', quorate(`ls -R ${root}`, all), { etcdctl: list }],
    ['du', quorate(`du ${root}`), start ?? { 'Reading each Stat': plainStat }],
    ['export', save, { etcdctl: dump, ...creating }],
    ['undo --deleted', restoring(`undo ${root} --deleted --yes`), creating],
    ['import', restoring(`import ${file}`), creating],
    ['delete --recursive', after(fill, quorate(`delete -r ${root}`)), { etcdctl: drop }],
  ]
  await putKeys(etcd, keys)
  for (const [name, run, peersByName] of rows) {
    await fill()
    yield { name: `\`quorate ${name}\``, input: nodeCount(count), run, peersByName }
  }
  await remove('/plain')
}

async function locksCase({ quorate }: Programs, server: TestServer, plan: Plan): Promise<Case> {
  await createTree(server.zk, '/large', plan.treeNodes)
  await server.holdLocks()
  return {
    name: '`quorate locks`',
    input: `${lockCount} locks among ${nodeCount(plan.treeNodes)}`,
    run: quorate('locks --json', { pattern: /"stoppedBy": ?null/ }),
    peersByName: { '`quorate ls -R` of the locks': quorate('ls -R /locks', { lines: lockCount }) },
  }
}
