/** A producer, a consumer and a group member that work inside `/app`, each with its own session. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { groupMember, queue } from '@quorate/recipes'
import { sequenceMarker } from '@quorate/tree/prepare/sequential-path'
import { until } from '../../harness/wait.ts'
import type { ModeServers } from '../mode-servers.ts'

export const jobs = '/app/jobs'
export const workers = '/app/workers'

export interface Applications {
  /** Leaves jobs waiting during `work`. A `deleteall` fails if the subtree changes after it was listed. */
  withBacklog(work: () => Promise<unknown>): Promise<void>
  /** Stops, and checks that each job was consumed once and that the member is registered. */
  assertNothingLost(): Promise<void>
}

/** They end with the servers' clients. */
export async function startApplications(servers: ModeServers): Promise<Applications> {
  const zk = servers.connect()
  for (const path of [jobs, workers]) await zk.create(path, `settings of ${path}`)
  // The queue has been in use for long, so the names of a new queue do not collide with its own.
  await zk.delete(await zk.create(`${jobs}/${sequenceMarker(1_000_000)}`))
  await groupMember(zk, workers, { id: 'a', value: 'idle' }).ready()
  const producer = queue(servers.connect(), jobs)
  const consumer = queue(servers.connect(), jobs)
  const consumed: number[] = []
  let producedCount = 0
  const produce = () => producer.put(`${producedCount++}`)
  const consume = async () => consumed.push(Number(await consumer.take({ deadlineMs: 60_000 })))
  const start = () => repeat(50, () => Promise.all([produce(), consume()]))
  let stop = start()
  await until(() => consumed.length > 3)
  return {
    async withBacklog(work) {
      await stop()
      for (let i = 0; i < 10; i++) await produce()
      await work()
      stop = start()
    },
    async assertNothingLost() {
      await stop()
      await zk.sync(jobs)
      for (const path of [jobs, workers]) assert.equal(await zk.get(path), `settings of ${path}`)
      for (let left = (await zk.exists(jobs))!.numChildren; left > 0; left--) await consume()
      assert.deepEqual(
        consumed.toSorted((a, b) => a - b),
        Array.from({ length: producedCount }, (_, i) => i),
      )
      assert.equal(await zk.get(`${workers}/a`), 'idle')
    },
  }
}

/** Repeats `work` until it fails. @returns a stop, which gives the longest duration in ms, or the failure */
export function repeat(gapMs: number, work: () => Promise<unknown>): () => Promise<number> {
  const stop = new AbortController()
  const ended = (async () => {
    let longestMs = 0
    for (; !stop.signal.aborted; await delay(gapMs)) {
      const startMs = performance.now()
      await work()
      longestMs = Math.max(longestMs, performance.now() - startMs)
    }
    return Math.round(longestMs)
  })()
  ended.catch(() => {})
  return () => {
    stop.abort()
    return ended
  }
}
