/** Two replicas of a full ClickHouse server keep equal contents while the ensemble's leader is killed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusEngines, consensusLine } from '../../harness/consensus.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePort } from '../../harness/ports.ts'
import { until } from '../../harness/wait.ts'
import { ClickHouseServer } from './clickhouse-server.ts'

const killCount = 3
const rowsPerInsert = 100
const patience = { timeoutMs: 90_000 }

function createTable(name: string): string {
  return `CREATE TABLE default.${name} ON CLUSTER both (k UInt64)
    ENGINE = ReplicatedMergeTree('/clickhouse/${name}', '{replica}') ORDER BY k`
}

/** A statement fails while its replica has no session. ClickHouse discards a repeated insert. */
async function repeat(replica: ClickHouseServer, sql: string): Promise<void> {
  let failure = ''
  const succeeds = (): Promise<boolean> =>
    replica.query(sql).then(
      () => true,
      (error: Error) => {
        failure = error.message
        return false
      },
    )
  await until(succeeds, { ...patience, what: sql, explain: () => failure })
}

for (const consensus of consensusEngines)
  test(`inserts and merges survive ${consensus} leader kills`, { timeout: 300_000 }, async () => {
    await using stack = new AsyncDisposableStack()
    const ensemble = stack.use(
      await Ensemble.start({
        voters: ['quorate', 'quorate', 'quorate'],
        configuration: [consensusLine(consensus), 'quorate.keeperApi=true'],
      }),
    )
    const tcpPorts = [await freePort(), await freePort()]
    const zooKeeperPorts = ensemble.members.map(({ port }) => port)
    const replicas: ClickHouseServer[] = []
    for (const [index, tcpPort] of tcpPorts.entries()) {
      const ports = { tcpPort, httpPort: await freePort(), interserverPort: await freePort() }
      const options = { name: `r${index}`, ...ports, tcpPorts, zooKeeperPorts }
      replicas.push(stack.use(await ClickHouseServer.start(options)))
    }
    await replicas[0]!.query(createTable('events'))
    // In this version, such an ALTER times out after a lost session, also on Apache ZooKeeper.
    await replicas[1]!.query('ALTER TABLE default.events ON CLUSTER both ADD COLUMN v UInt64')

    let rowCount = 0
    const insert = async (): Promise<void> => {
      for (const replica of replicas) {
        const rows = Array.from({ length: rowsPerInsert }, () => `(${rowCount++}, 1)`)
        await repeat(replica, `INSERT INTO events VALUES ${rows.join()}`)
      }
    }
    for (let kill = 0; kill < killCount; kill++) {
      const restart = { isDone: false }
      const leader = await ensemble.awaitLeader()
      await Promise.all([
        ensemble.killAndRestart(leader).finally(() => (restart.isDone = true)),
        until(() => insert().then(() => restart.isDone), patience),
      ])
      await repeat(
        replicas[kill % 2]!,
        createTable(`after${kill}`).replace('TABLE', '$& IF NOT EXISTS'),
      )
    }

    for (const replica of replicas) await repeat(replica, 'SYSTEM SYNC REPLICA events')
    const parts = `SELECT count() FROM system.parts WHERE table = 'events' AND active`
    // This has no effect while a background merge runs.
    const merge = (): Promise<void> => repeat(replicas[0]!, 'OPTIMIZE TABLE events FINAL')
    await until(() => merge().then(async () => (await replicas[0]!.query(parts)) === '1'), patience)
    for (const replica of replicas) {
      await repeat(replica, 'SYSTEM SYNC REPLICA events')
      assert.equal(
        await replica.query('SELECT count(), uniqExact(k), max(k), sum(v) FROM events'),
        [rowCount, rowCount, rowCount - 1, rowCount].join('\t'),
      )
      assert.equal(await replica.query(parts), '1')
      // A table reports no replicas until it has a session again, which each opens on its own schedule.
      let counts = ''
      const hasBoth = async (): Promise<boolean> => {
        counts = await replica.query('SELECT groupArray(total_replicas) FROM system.replicas')
        return counts === JSON.stringify(Array<number>(1 + killCount).fill(2))
      }
      await until(hasBoth, {
        ...patience,
        what: 'two replicas of each table',
        explain: () => counts,
      })
    }
  })
