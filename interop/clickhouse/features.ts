/** Uses the features of ClickHouse that keep their state in ZooKeeper, and checks their results. */
import assert from 'node:assert/strict'
import { startBucket } from './bucket.ts'
import type { ClickHouse } from './clickhouse.ts'

export const createMap = `CREATE TABLE map (k UInt64, v UInt64) ENGINE = KeeperMap('/map') PRIMARY KEY k`
const pathLength = 80
export const strict = 'SETTINGS keeper_map_strict_mode = 1'

export function createQueue(url: string, settings: string): string {
  return `CREATE TABLE queue (n UInt64) ENGINE = S3Queue('${url}/*.csv', NOSIGN, 'CSV')
    SETTINGS keeper_path = '/clickhouse/queue', ${settings}`
}

export const createQueueReader =
  'CREATE MATERIALIZED VIEW reader ENGINE = Memory AS SELECT n FROM queue'

function createReplica(name: string): string {
  return `CREATE TABLE ${name} (k UInt64) ENGINE = ReplicatedMergeTree('/clickhouse/tables/t', '${name}') ORDER BY k`
}

export async function useKeeperMap(clickhouse: ClickHouse): Promise<void> {
  const totals = (): Promise<string> => clickhouse.query('SELECT count(), sum(v) FROM map')
  await clickhouse.run(createMap, 'INSERT INTO map SELECT number, 1 FROM numbers(1000)')
  assert.equal(await clickhouse.query('SELECT k FROM map WHERE k IN (5000, 7, 6000)'), '7')
  await assert.rejects(clickhouse.query(`INSERT INTO map ${strict} VALUES (7, 2)`), /Node exists/)
  await clickhouse.run(
    'INSERT INTO map VALUES (999, 2), (1000, 2)',
    `ALTER TABLE map UPDATE v = 11 WHERE k < 10 ${strict}`,
    `DELETE FROM map WHERE k BETWEEN 100 AND 199 ${strict}`,
  )
  assert.equal(await totals(), '901\t1003')
  await clickhouse.run(`BACKUP TABLE map TO Memory('map')`, 'TRUNCATE TABLE map')
  assert.equal(await totals(), '0\t0')
  await clickhouse.run('DROP TABLE map SYNC', `RESTORE TABLE map FROM Memory('map')`)
  assert.equal(await totals(), '901\t1003')
  await clickhouse.run('DROP TABLE map SYNC')
}

/** An INSERT is one multi. With this path, 10,000 rows take 1.7 MB. */
export async function useLargeInserts(clickhouse: ClickHouse): Promise<void> {
  const insert = (count: number): Promise<void> =>
    clickhouse.run(`INSERT INTO map SELECT number, number FROM numbers(${count})`)
  await clickhouse.run(createMap.replace('/map', `/${'map'.padEnd(pathLength, 'x')}`))
  for (const count of [13_000, 100_000]) await assert.rejects(insert(count), /Bad arguments/)
  await insert(10_000)
  assert.equal(await clickhouse.query('SELECT count() FROM map'), '10000')
  await clickhouse.run('DROP TABLE map SYNC')
}

/** chdb has no interserver port, so its replicas stay read-only. */
export async function useReplicatedTables(clickhouse: ClickHouse): Promise<void> {
  const replicas = `SELECT total_replicas FROM system.replicas WHERE table = 'first'`
  await clickhouse.run(createReplica('first'), createReplica('second'))
  assert.equal(await clickhouse.query(replicas), '2')
  await clickhouse.run(
    'DETACH TABLE second',
    `SYSTEM DROP REPLICA 'second' FROM ZKPATH '/clickhouse/tables/t'`,
  )
  assert.equal(await clickhouse.query(replicas), '1')
  await clickhouse.run('DROP TABLE first SYNC')
}

export async function useQueues(clickhouse: ClickHouse): Promise<void> {
  await using bucket = await startBucket(10)
  for (const settings of [`mode = 'unordered'`, `mode = 'ordered', buckets = 2`]) {
    await clickhouse.run(createQueue(bucket.url, settings), createQueueReader)
    await clickhouse.awaitRows('SELECT count(), sum(n) FROM reader', '10\t45')
    await clickhouse.run('DROP TABLE reader SYNC', 'DROP TABLE queue SYNC')
  }
}

export async function useTransactions(clickhouse: ClickHouse): Promise<void> {
  await clickhouse.run('CREATE TABLE ledger (k UInt64) ENGINE = MergeTree ORDER BY k')
  await clickhouse.run('BEGIN TRANSACTION', 'INSERT INTO ledger VALUES (1)', 'ROLLBACK')
  await clickhouse.run('BEGIN TRANSACTION', 'INSERT INTO ledger VALUES (2)', 'COMMIT')
  assert.equal(await clickhouse.query('SELECT k FROM ledger'), '2')
}

/**
 * Only a view in a Replicated database coordinates its refreshes. Without an interserver port, such a database is registered in ZooKeeper
 * but accepts no statements, so it takes over the files of an ordinary database that has the view.
 */
export async function useRefreshableView(clickhouse: ClickHouse): Promise<void> {
  const uuid = `UUID '11111111-1111-1111-1111-111111111111'`
  const engine = `ENGINE = Replicated('/clickhouse/database', 's1', 'r1')`
  await assert.rejects(clickhouse.query(`CREATE DATABASE replicated ${engine}`), /interserver_http/)
  await clickhouse.run(
    'CREATE TABLE target (k UInt64) ENGINE = MergeTree ORDER BY k',
    `CREATE DATABASE ordinary ${uuid} ENGINE = Atomic`,
    'CREATE MATERIALIZED VIEW ordinary.view REFRESH EVERY 100 YEAR APPEND TO target EMPTY AS SELECT 1 AS k',
    'DETACH DATABASE ordinary SYNC',
    `ATTACH DATABASE replicated ${uuid} ${engine}`,
    'SYSTEM START VIEW replicated.view',
    'SYSTEM REFRESH VIEW replicated.view',
  )
  const state = 'SELECT status, last_refresh_replica FROM system.view_refreshes'
  await clickhouse.awaitRows(state, 'Scheduled\tr1')
  assert.equal(await clickhouse.query('SELECT DISTINCT k FROM target'), '1')
  await clickhouse.run('SYSTEM STOP REPLICATED VIEW replicated.view')
  await clickhouse.awaitRows(state, 'Disabled\tr1')
  await clickhouse.run('DROP DATABASE replicated SYNC')
}

/** The features that work with any flags. */
export async function useTables(clickhouse: ClickHouse): Promise<void> {
  await useKeeperMap(clickhouse)
  assert.equal(await clickhouse.query(`SELECT generateSerialID('id') FROM numbers(2)`), '0\n1')
  await useReplicatedTables(clickhouse)
  await useQueues(clickhouse)
  assert.equal(await clickhouse.sessionCount(), 1)
}
