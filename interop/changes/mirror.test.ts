/** A mirror that is built only from the change stream, while servers and the reader are killed. The run is paced by progress. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { statFields } from '@quorate/client/node/json-fields'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { until } from '../../harness/wait.ts'
import { Random } from '../differential/random.ts'
import { dataGroupCount } from '../partitions/partitioned-ensemble.ts'
import { mirrorMode } from './mirror-mode.ts'
import { Mirror } from './mirror.ts'
import { Reader } from './reader.ts'
import { Writers } from './writers.ts'

const mode = mirrorMode()
const { killCount } = mode
const root = '/tenants'
const units = ['a', 'b', 'y', 'z'].map((name) => `${root}/${name}`)
/** Its children are listed between the units that change, and make the listing several pages long. */
const ballast = `${root}/m`
const ballastCount = 1_000
/** More than a leader keeps in memory, so that the member that missed them gets a snapshot. */
const longOutageWrites = 700
const shortOutageWrites = 20
const writesBetweenPurgeChecks = 200

function connect(servers: string): ZooKeeper {
  return new ZooKeeper(servers, { ...mode.clientOptions, timeout: 10_000, onExpired: 'renew' })
}

async function plant(zk: ZooKeeper): Promise<void> {
  for (const path of [root, ballast, ...units]) await zk.create(path, path)
  const paths = Array.from({ length: ballastCount }, (_, i) => `${ballast}/${i}`)
  await Promise.all(paths.map((path) => zk.create(path, path.padEnd(600))))
}

async function treeOf(zk: ZooKeeper): Promise<ReadonlyMap<string, object>> {
  await zk.sync(root)
  const nodes = (await zk.subtree(root)).map(async (path) => {
    const { value, stat } = await zk.getWithStat(path)
    return [path, { value, ...statFields(stat) }] as const
  })
  return new Map(await Promise.all(nodes))
}

function purgeCountOf({ logFile }: { readonly logFile: string }): number {
  return readFileSync(logFile, 'utf8').match(/"PURGED"/g)?.length ?? 0
}

class MirrorRun implements AsyncDisposable {
  readonly mirror = new Mirror((path) => (mode.isPartitioned ? path.split('/')[2]! : root))
  readonly writers: Writers
  moveCount = 0
  readonly #ensemble: Ensemble
  readonly #reader: Reader
  readonly #operator: PartitionOperator
  readonly #random = new Random(mode.seed)
  #serverKillCount = 0

  constructor(ensemble: Ensemble) {
    const { connectString } = ensemble
    this.#ensemble = ensemble
    this.#operator = new PartitionOperator(connectString)
    this.#reader = new Reader(this.mirror, [root, '--server', connectString, ...mode.commandFlags])
    this.writers = new Writers({
      seed: mode.seed,
      parents: units,
      connect: () => connect(connectString),
      isRecording: () => this.mirror.isReady,
    })
  }

  /** The first kill interrupts the listing. In random order, the leader and a follower then get a quarter each, and the reader half. */
  async kill(): Promise<void> {
    const random = this.#random
    await this.#reader.start()
    await this.#killReader(() => ballastCount / 2)
    await this.#reader.start()
    await this.#until('the end of the listing', () => {
      this.#reader.fold()
      return this.mirror.isReady
    })
    const victims = Array.from({ length: killCount - 1 }, (_, i) => i % 4)
    let hasPurged = false
    while (victims.length > 0) {
      const victim = victims.splice(random.below(victims.length), 1)[0]!
      const share = Math.min(1, 2 * random.next())
      await delay(random.below(50))
      if (victim >= 2) {
        await this.#killReader((lineCount) => Math.ceil(share * lineCount))
        if (!hasPurged) await this.#writeUntilPurged()
        hasPurged = true
        await this.#reader.start()
      } else {
        const moved = random.pick(units)
        await Promise.all([this.#move(moved), this.#killServer(victim === 0, moved)])
      }
    }
    // The kills may have abandoned every move.
    if (this.moveCount === 0) await this.#move(random.pick(units))
  }

  /** Ends the writes, and waits until the mirror has a last change of each unit. */
  async settle(zk: ZooKeeper): Promise<void> {
    await this.writers.finish()
    // A session whose close was lost has yet to expire.
    await until(async () => {
      const paths = await zk.subtree(root)
      const stats = await Promise.all(paths.map((path) => zk.exists(path)))
      return stats.every((stat) => stat?.ephemeralOwner === 0n)
    })
    const marks = units.map((unit) => `${unit}/end`)
    for (const mark of marks) await zk.create(mark, mark, { ephemeral: true })
    await this.#until('the last changes', () => {
      this.#reader.fold()
      return marks.every((mark) => this.mirror.nodeByPath.has(mark))
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      [this.#reader, this.writers, this.#operator].map((each) => each[Symbol.asyncDispose]()),
    )
  }

  /** Losing the last lines, as a consumer does that crashes, makes the reader resume in older history and inside transactions. */
  async #killReader(keptCountOf: (lineCount: number) => number): Promise<void> {
    await this.#until('a line from the reader', () => this.#reader.hasPrinted)
    await this.#reader.kill()
    this.#reader.fold(keptCountOf)
  }

  /** A purge needs a fourth snapshot of one group. The other writes of a short run may be spread too thinly for that. */
  async #writeUntilPurged(): Promise<void> {
    const { members } = this.#ensemble
    const countsBefore = members.map(purgeCountOf)
    const unit = this.#random.pick(units)
    await until(
      async () => {
        this.writers.assertRunning()
        await this.writers.burst(unit, writesBetweenPurgeChecks)
        return members.every((member, i) => purgeCountOf(member) > countsBefore[i]!)
      },
      { what: 'a purge on every server', explain: () => this.#ensemble.logTails() },
    )
  }

  async #killServer(isLeader: boolean, movedUnit: string): Promise<void> {
    const isLong = this.#serverKillCount++ % 4 === 0
    // A move would divide the missed writes between two groups, and neither might then send a snapshot.
    const candidates = isLong ? units.filter((it) => it !== movedUnit) : units
    const index = this.#random.below(2)
    const unit = this.#random.pick(candidates)
    const leader = await this.#ensemble.awaitLeader()
    const victim = isLeader ? leader : this.#ensemble.members.filter((it) => it !== leader)[index]!
    const goal = isLong ? longOutageWrites : shortOutageWrites
    let missed = 0
    await this.#ensemble.killAndRestart(victim, () =>
      this.#until(`writes without ${victim.name}`, async () => {
        missed += await this.writers.burst(unit, Math.ceil(goal / 2))
        return missed >= goal
      }),
    )
  }

  /** The kill may abandon the move. */
  async #move(unit: string): Promise<void> {
    if (!mode.isPartitioned) return
    const distance = 1 + this.#random.below(dataGroupCount)
    const { group } = await this.#operator.ask('unit', { unit })
    const to = (group + distance) % (dataGroupCount + 1)
    if ((await this.#operator.move(unit, to)) === to) this.moveCount++
  }

  #until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    const checked = () => {
      this.#reader.assertRunning()
      this.writers.assertRunning()
      return condition()
    }
    return until(checked, { what, explain: () => this.#ensemble.logTails() })
  }
}

test(
  `a mirror that is built only from the stream equals the tree after ${killCount} kills of servers and of the reader`,
  { timeout: 600_000 },
  async (t) => {
    await using ensemble = await Ensemble.start({
      ...threeServers,
      configuration: mode.configuration,
    })
    if (mode.isPartitioned) {
      await using operator = new PartitionOperator(ensemble.connectString)
      await operator.untilSettled()
    }
    {
      await using planter = connect(ensemble.connectString)
      await plant(planter)
    }
    await using run = new MirrorRun(ensemble)
    await run.kill()
    await using zk = connect(ensemble.connectString)
    await run.settle(zk)

    const { nodeByPath, writtenValues, countByType } = run.mirror
    for (const { address } of ensemble.members) {
      await using local = connect(address)
      assert.deepEqual(nodeByPath, await treeOf(local))
    }
    const skipped = run.writers.acknowledgedValues.filter((value) => !writtenValues.has(value))
    assert.deepEqual(skipped, [])

    const logs = ensemble.members.map(({ logFile }) => readFileSync(logFile, 'utf8')).join('')
    const counts = new Map([
      ...['initial', 'ready', 'created', 'changed', 'deleted', 'acl'].map(
        (type) => [`"${type}" lines`, countByType.get(type) ?? 0] as const,
      ),
      ['acknowledged values', run.writers.acknowledgedValues.length],
      ['snapshots from a leader', logs.match(/synchronising with .* using SNAP/g)?.length ?? 0],
      ['purges', ensemble.members.reduce((sum, member) => sum + purgeCountOf(member), 0)],
      ...(mode.isPartitioned ? [['moves', run.moveCount] as const] : []),
    ])
    t.diagnostic([...counts].map(([name, count]) => `${count} ${name}`).join(', '))
    for (const [name, count] of counts) assert.ok(count > 0, `the run had no ${name}`)
  },
)
