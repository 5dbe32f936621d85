/** Five replicas with different clocks fire a job every second, while leaders are killed, sessions expire and replicas restart. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { ChildProgram } from '../../harness/child-program.ts'
import type { KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { until } from '../../harness/wait.ts'

/** The first and the last clock are two seconds apart. Two are equal, so that their claims race. */
const skewsMs = [1_000, 300, 0, 0, -1_000]
/** Also the deadline of a claim, which must outlast an election on a busy machine. */
const sessionTimeoutMs = 10_000
/** Lets every replica fire between two faults. */
const calmMs = 2_500

/** Runs whole rounds of faults for at least `seconds`. @returns what has happened, by name */
export async function runFirings(kind: KindName, seconds: number): Promise<Map<string, number>> {
  await using ensemble = await Ensemble.start({ voters: [kind, kind, kind] })
  await using stack = new AsyncDisposableStack()
  await using zk = new ZooKeeper(ensemble.connectString, { onExpired: 'renew' })
  const everyLife: ChildProgram[] = []
  const start = async (skewMs: number): Promise<ChildProgram> => {
    const args = [ensemble.connectString, skewMs, sessionTimeoutMs].map(String)
    const script = join(import.meta.dirname, 'replica.ts')
    const replica = await ChildProgram.start({ command: process.execPath, args: [script, ...args] })
    everyLife.push(stack.use(replica))
    await replica.awaitOutput(/started/)
    return replica
  }
  const replicas = await Promise.all(skewsMs.map(start))
  const firstKey = Math.ceil(Date.now() / 1_000) + 1
  let roundCount = 0
  for (const endMs = performance.now() + seconds * 1_000; performance.now() < endMs; roundCount++) {
    await delay(calmMs)
    await ensemble.killAndRestart(await ensemble.awaitLeader())
    await delay(calmMs)
    const at = roundCount % replicas.length
    await expire(replicas[at]!, zk)
    await delay(calmMs)
    await terminate(replicas[at]!)
    await delay(calmMs)
    replicas[at] = await start(skewsMs[at]!)
  }
  const lastKey = Math.floor(Date.now() / 1_000) - 2
  for (const replica of replicas) await terminate(replica)
  for (const job of ['/jobs/every-second', '/jobs/by-period'])
    assert.deepEqual((await zk.children(job)).toSorted(), ['firings', 'firings-clock'])
  const output = everyLife.map((replica) => replica.output).join('')
  return new Map([
    ['rounds of faults', roundCount],
    ...judge(output, firstKey, lastKey),
    ['firings by period', judgeRate(output, lastKey * 1_000)],
  ])
}

async function expire(replica: ChildProgram, witness: ZooKeeper): Promise<void> {
  await replica.suspend()
  await until(async () => (await witness.exists(`/replica-${replica.pid}`)) === null)
  replica.signal('SIGCONT')
  await replica.awaitOutput(/renewed/)
}

async function terminate(replica: ChildProgram): Promise<void> {
  replica.signal('SIGTERM')
  assert.equal((await replica.exited).code, 0, replica.logTail())
}

/**
 * The key of a firing by period starts with the servers' time.
 * @param faultsEndMs the job must have run after this time
 * @returns the number of firings
 */
function judgeRate(output: string, faultsEndMs: number): number {
  const keys = [...output.matchAll(/^period (.+)$/gm)].map(([, key]) => key!).toSorted()
  assert.equal(new Set(keys).size, keys.length, 'firings ran twice')
  let dueMs = 0
  for (const key of keys) {
    const timeMs = Date.parse(key.split('_')[0]!)
    assert.ok(timeMs >= dueMs - 500, `${key} ran ${dueMs - timeMs} ms early`)
    dueMs = Math.max(dueMs, timeMs) + 1_000
  }
  assert.ok(dueMs > faultsEndMs - calmMs, 'the job has stopped')
  return keys.length
}

/** A firing may be lost only if a replica was paused with its claim in flight, and has said that the outcome is unknown. */
function judge(output: string, firstKey: number, lastKey: number): Map<string, number> {
  const keysWith = (event: string): number[] =>
    [...output.matchAll(new RegExp(`^(\\d+) ${event}`, 'gm'))].map(([, key]) => Number(key))
  const runs = keysWith('ran')
  assert.deepEqual(
    runs.filter((key, at) => runs.indexOf(key) !== at),
    [],
    'firings ran twice',
  )
  const owed = Array.from({ length: lastKey - firstKey + 1 }, (_, at) => firstKey + at)
  const missed = owed.filter((key) => !runs.includes(key))
  const inDoubt = keysWith('unknown')
  assert.deepEqual(
    missed.filter((key) => !inDoubt.includes(key)),
    [],
    'firings were missed',
  )
  return new Map([
    ['firings', owed.length],
    ['firings that ran', owed.length - missed.length],
    ['firings lost with a paused claimant', missed.length],
    ['calls that left a firing to another replica', keysWith('left').length],
    ['calls that failed', keysWith('failed').length + inDoubt.length],
  ])
}
