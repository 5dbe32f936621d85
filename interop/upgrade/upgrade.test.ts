/**
 * Follows docs/operations/upgrade.md from the previous release, back to it and forward again, while clients write. `INTEROP_UPGRADE` has
 * modes of `ModeServers`, separated by spaces. In a mode, `stock` adds kazoo, Curator, and Apache's Java and C clients.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl, type ZooKeeper } from '@quorate/client'
import { packageVersion } from '@quorate/server/monitoring/server-version'
import { adminRequest } from '../../harness/admin-api.ts'
import type { Command } from '../../harness/child-program.ts'
import { quorateAt } from '../../harness/earlier-release.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { quorate, QuorateProgram } from '../../harness/quorate-server.ts'
import { openHistory, type ServerOptions } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import { untilArchived } from '../../packages/cli/test/restore/archive.ts'
import { mark } from '../../packages/cli/test/undo/undo-scene.ts'
import { StockClients } from '../continuity/stock-clients.ts'
import { ModeServers } from '../mode-servers.ts'
import { commitsByVersion, previousVersion } from '../releases/release-table.ts'

const modes = process.env['INTEROP_UPGRADE'] ?? 'zab,joined,tls,stock raft,partitions paxos,rocksdb'
/** Its value names the stage of the test. */
const stagePath = '/tenants/stage'

/** The command on one member's machine. */
class Installation extends QuorateProgram {
  #program: QuorateProgram
  #serverArgs: readonly string[] = []

  constructor(program: QuorateProgram) {
    super([])
    this.#program = program
  }

  override commandLine(args: readonly string[], options?: ServerOptions): Command {
    this.#serverArgs = args
    return this.#program.commandLine(this.#knownOf(args), options)
  }

  async replace(program: QuorateProgram): Promise<void> {
    this.#program = program
    const { status, output, errors } = await program.run([
      ...this.#knownOf(this.#serverArgs),
      '--check',
    ])
    assert.equal(status, 0, output + errors)
  }

  /** `--set` refuses an unknown key. The history of an earlier release is open anyway. */
  #knownOf(args: readonly string[]): readonly string[] {
    return this.#program === quorate ? args : args.filter((it) => it !== `--set=${openHistory}`)
  }
}

class UpgradeRun {
  readonly loads: readonly WriteLoad[]
  /** They know only the first member, and must not notice the restarts of the others. */
  readonly stock: StockClients
  readonly #servers: ModeServers
  readonly #installations: readonly Installation[]

  constructor(servers: ModeServers, installations: readonly Installation[]) {
    this.#servers = servers
    this.#installations = installations
    this.stock = new StockClients(
      servers.group,
      servers.has('stock') ? [servers.group.members[0]!.address] : [],
    )
    this.loads = ['a', 'b', 'c', 'd'].map(
      (name) => new WriteLoad(`/tenants/${name}`, { pauseMs: 20 }),
    )
    for (const load of this.loads) load.start(servers.connect())
  }

  /** Replaces the command of each member in turn. */
  async roll(program: QuorateProgram, order: 'leader first' | 'leader last'): Promise<void> {
    const { group } = this.#servers
    const leader = await group.awaitLeader()
    const followers = group.members.filter((member) => member !== leader)
    for (const member of order === 'leader first'
      ? [leader, ...followers]
      : [...followers, leader]) {
      const what = `the restart of ${member.name} as ${program.name}`
      await this.stock.expectDisconnect(member.address, what, async () => {
        assert.equal((await serverMetrics(member.port)).get('digest_mismatches_count'), '0')
        await member.stop(30_000)
        assert.equal(member.program.exitCode, 0, member.logTail())
        assert.doesNotMatch(member.log(), /PEER_TOO_OLD/)
        await this.#installations[group.members.indexOf(member)]!.replace(program)
        await member.restart()
        await this.#untilHealthy()
        assert.equal(
          (await serverMetrics(member.port)).get('version')!.includes(packageVersion),
          program === quorate,
        )
      })
      await Promise.all(this.loads.map((load) => load.awaitProgress()))
    }
  }

  #untilHealthy(): Promise<void> {
    let report = ''
    return until(
      async () => {
        const { status, output, errors } = await quorate.run(['status', ...flagsOf(this.#servers)])
        report = output + errors
        return status === 0
      },
      { what: 'quorate status to succeed', explain: () => report },
    )
  }
}

function flagsOf({ group, mode }: ModeServers): string[] {
  return ['--server', group.connectString, ...mode.commandFlags]
}

interface Stage {
  readonly value: string
  readonly time: string
  readonly cursor: string
}

/** Lists the node, and then reads its own write from the stream. */
async function enterStage(zk: ZooKeeper, name: string): Promise<Stage> {
  const value = name.padEnd(500)
  for await (const { type, cursor } of zk.changes(stagePath, { initial: true })) {
    if (type === 'ready') await zk.set(stagePath, value)
    if (type === 'changed') return { value, cursor, time: await mark() }
  }
  throw new Error('the stream has ended')
}

async function valueAfter(zk: ZooKeeper, { cursor }: Stage): Promise<unknown> {
  for await (const change of zk.changes(stagePath, { from: cursor }))
    if (change.type === 'changed') return change.value
  throw new Error('the stream has ended')
}

/** Enforces grants, and changes an ACL, so that the history holds changes of ACLs too. */
async function enforceGrants(servers: ModeServers, zk: ZooKeeper): Promise<void> {
  const leader = await servers.group.awaitLeader()
  for (const [path, allow] of [
    ['/', 'read'],
    // This node tells the stock clients to finish.
    ['/end', 'write'],
    ...(await zk.children('/')).map((name) => [`/${name}`, 'write']),
  ])
    await adminRequest(leader, '/v1/access/grants', { subject: 'everyone', path, allow }, 'PUT')
  await adminRequest(leader, '/v1/access/mode', { mode: 'enforce' }, 'PUT')
  await Promise.all([1, 2, 3].map(() => zk.setAcl(stagePath, openAcl)))
}

async function assertEnforced(servers: ModeServers): Promise<void> {
  for (const { address } of servers.group.members) {
    const zk = servers.connect({}, address)
    await zk.sync('/')
    await assert.rejects(zk.create('/ungranted', ''), { code: 'NoAuth' })
    await zk.close()
  }
}

for (const name of modes.split(' '))
  test(
    `an upgrade, a rollback and another upgrade lose no write or session: ${name}`,
    { timeout: 600_000 },
    async (t) => {
      await using servers = new ModeServers(name, ['stock'])
      const released = await quorateAt(commitsByVersion[previousVersion])
      const installations = [1, 2, 3].map(() => new Installation(released))
      const group = await servers.start(
        ['tickTime=2000', 'snapCount=1000', openHistory],
        installations,
      )
      const zk = servers.connect()
      await zk.create(stagePath, '', { createParents: true })
      const run = new UpgradeRun(servers, installations)
      await using stock = run.stock
      if (servers.has('stock')) await stock.start(40_000)
      await untilArchived(servers.backups)
      const original = await enterStage(zk, 'original')

      await run.roll(quorate, 'leader last')
      const upgraded = await enterStage(zk, 'upgraded')
      assert.equal(await valueAfter(zk, original), upgraded.value)
      await enforceGrants(servers, zk)

      await run.roll(released, 'leader first')
      await untilArchived(servers.backups)
      const rolledBack = await enterStage(zk, 'rolled back')
      await assertEnforced(servers)
      assert.equal(await valueAfter(zk, original), upgraded.value)
      assert.equal(await valueAfter(zk, upgraded), rolledBack.value)

      await run.roll(quorate, 'leader first')
      await assertEnforced(servers)
      const last = await enterStage(zk, 'upgraded again')
      assert.equal(await valueAfter(zk, rolledBack), last.value)

      const stockCount = await stock.finish()
      await Promise.all(run.loads.map((load) => load.stop()))
      for (const { address } of group.members) {
        const reader = servers.connect({}, address)
        for (const load of run.loads) await load.verify(reader)
      }
      t.diagnostic(
        `${run.loads.reduce((sum, load) => sum + load.acknowledgedCount, stockCount)} acknowledged writes`,
      )

      await untilArchived(servers.backups)
      for (const { time, value } of [original, upgraded, rolledBack, last]) {
        const args = ['undo', stagePath, '--to-time', time, '--from', servers.backups, '--yes']
        const { status, errors } = await quorate.run([...args, ...flagsOf(servers)])
        assert.equal(status, 0, errors)
        await zk.sync(stagePath)
        assert.equal(await zk.get(stagePath), value)
      }
    },
  )
