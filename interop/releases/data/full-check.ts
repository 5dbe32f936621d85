/** The check of a fixture that holds every kind of node: compare, use, write, restart and compare again. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { serverMetrics } from '../../../harness/four-letter-words.ts'
import { until } from '../../../harness/wait.ts'
import { type Properties, superuser } from '../built-command.ts'
import type { NodesByPath, StoredSession } from './fixture-session.ts'
import { filesIn, type Fixtures, promptRemoval, type Tree } from './fixtures.ts'
import { create, exists, get, remove, set } from './requests.ts'
import { assertNoComplaint, type Servers } from './servers.ts'

export interface FullExpectation extends Tree {
  /** By the root of a subtree that holds every kind of node: the session that owns its ephemeral node. */
  readonly sessions: Readonly<Record<string, StoredSession>>
  readonly mntr?: Readonly<Record<string, string>>
  /** The administrator's login. Default: the superuser. */
  readonly who?: string
}

export interface FullCheck {
  readonly name: string
  readonly start: (properties: Properties) => Promise<Servers>
  /** Checks what only this fixture has, before anything is written. */
  readonly more?: (servers: Servers) => Promise<void>
}

export async function checkFully(
  fixtures: Fixtures,
  { name, start, more }: FullCheck,
): Promise<void> {
  const { nodes, sessions, mntr = {}, who = superuser } = fixtures.expected(name) as FullExpectation
  const first = await start({})
  {
    // On a slow machine, the stored sessions would otherwise expire before their turn.
    using pings = new DisposableStack()
    for (const session of Object.values(sessions))
      pings.use((await first.open({ session })).keepAlive())
    await first.assertNodes(nodes, who)
    for (const port of first.ports)
      for (const [key, value] of Object.entries(mntr))
        assert.equal((await serverMetrics(port)).get(key.replace('zk_', '')), value, key)
    await more?.(first)
    for (const root of Object.keys(sessions)) await assertRulesHold(first, root)
  }
  for (const [root, session] of Object.entries(sessions)) {
    const owner = await first.open({ session })
    await owner.raw.close()
    const reader = await first.open()
    assert.equal(
      await reader.code(exists(`${root}/ephemeral`)),
      ErrorCode.NoNode,
      `${root}/ephemeral`,
    )
  }
  const written = await first.readTree('/', { login: who })
  assertZxidsRise({ nodes, written }, Object.keys(sessions))
  assertNoComplaint(await first.stop())

  const second = await start(promptRemoval)
  await second.assertNodes(written, who)
  await assertKindsKept(second, Object.keys(sessions))
  assertNoComplaint(await second.stop())
  for (const file of filesIn(fixtures.path(name), /server\.log$/))
    assertNoComplaint(readFileSync(file, 'utf8'))
}

/** ACLs, sequence numbers and quotas. */
async function assertRulesHold(servers: Servers, root: string): Promise<void> {
  const anyone = await servers.open()
  const bob = await servers.open({ port: servers.ports.at(-1)!, login: 'bob:b' })
  assert.equal(await anyone.code(get(`${root}/acl-digest`)), ErrorCode.NoAuth)
  await bob.perform(get(`${root}/acl-digest`))
  assert.equal(await bob.code(set(`${root}/acl-digest`)), ErrorCode.NoAuth)
  await anyone.perform(get(`${root}/acl-ip`))
  assert.equal(await anyone.createNext(`${root}/seq`), `${root}/seq/n-0000000005`)
  // A unit with a quota could not have moved.
  if (root.startsWith('/tenants/')) return
  await anyone.perform(create(`${root}/soft/b`))
  await anyone.perform(create(`${root}/hard/b`))
  assert.equal(await anyone.code(create(`${root}/hard/c`)), ErrorCode.QuotaExceeded)
}

function assertZxidsRise(
  { nodes, written }: Readonly<Record<'nodes' | 'written', NodesByPath>>,
  roots: readonly string[],
): void {
  const newZxid = (root: string): bigint => BigInt(written[`${root}/seq/n-0000000005`]!.czxid)
  assert.ok(newZxid('/in-snapshot') > BigInt(nodes['/last-write']!.czxid))
  for (const root of roots)
    for (const [path, { mzxid }] of Object.entries(nodes))
      if (path.startsWith(root)) assert.ok(newZxid(root) > BigInt(mzxid), path)
}

/** Containers and TTL nodes are still removed, and only when they are due. The servers need `promptRemoval`. */
export async function assertKindsKept(servers: Servers, roots: readonly string[]): Promise<void> {
  const session = await servers.open()
  for (const root of roots) {
    // A TTL runs from the last write, which is in the future if this clock is behind that of the fixture.
    await session.perform(set(`${root}/ttl-due`))
    await session.perform(remove(`${root}/container/child`), remove(`${root}/ttl-due/child`))
  }
  for (const root of roots) {
    for (const path of [`${root}/container`, `${root}/ttl-due`])
      await until(async () => (await session.code(exists(path))) === ErrorCode.NoNode, {
        what: `the removal of ${path}`,
      })
    await session.perform(exists(`${root}/ttl-long`), exists(`${root}/container-unused`))
  }
}

/** Runs `quorate log --verify` and `quorate snapshot --verify` on all files, including those of groups and backups. */
export async function verifyFiles(fixtures: Fixtures): Promise<void> {
  const { untouched } = fixtures
  // log.1fffffffffffff is the line of text that marks a partitioned directory.
  await fixtures.output(['log', ...filesIn(untouched, /\/log\.(?!1f{13})[0-9a-f]/), '--verify'])
  // The marker of a RocksDB checkpoint can outlive it.
  const isOrphan = (file: string): boolean =>
    file.startsWith(`${untouched}/rocksdb/`) &&
    !existsSync(file.replace('version-2/snapshot', 'store/tree.1/checkpoint'))
  const snapshots = filesIn(untouched, /\/snapshot\.[0-9a-f]/).filter((file) => !isOrphan(file))
  await fixtures.output(['snapshot', ...snapshots, '--verify'])
}
