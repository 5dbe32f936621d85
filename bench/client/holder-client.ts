/**
 * The subprocess of holder.ts for Quorate's client: runs the load on each line of its input, and prints the outcome. It runs without the
 * `source` condition, so that it loads the built client of `--checkout`.
 */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import type * as Client from '@quorate/client'
import type * as Recipes from '@quorate/recipes'
import { parseOptions } from '../runner/options.ts'
import type { HolderLoad, LoadRequest, Outcome } from './holder-loads.ts'

interface Session {
  readonly zk: Client.ZooKeeper
  /** The node that the loads read and write. */
  readonly path: string
  /** The first leadership, so that a latch that lost it and was elected again does not pass as its holder. */
  readonly leadership: { readonly isHeld: boolean } | undefined
}

/** The trickle runs alone for this long before the load. */
const trickleLeadMs = 400
const readBytes = 100

const options = parseOptions({ checkout: '', withoutLock: false })
const require = createRequire(join(options.checkout, 'package.json'))
const { ZooKeeper, ZooKeeperError } = require('@quorate/client') as typeof Client
const { LeaderLatch } = require('@quorate/recipes') as typeof Recipes

async function openSession(address: string): Promise<Session> {
  const zk = new ZooKeeper(address)
  const path = `/${randomUUID()}`
  await zk.create(path, 'x'.repeat(readBytes))
  if (options.withoutLock) return { zk, path, leadership: undefined }
  const latch = new LeaderLatch(zk, `${path}-latch`)
  await latch.start()
  return { zk, path, leadership: await latch.untilLeader() }
}

async function timeCalls({ zk, path }: Session, load: HolderLoad): Promise<Outcome> {
  const { operation, calls, bytes = 0, deadlineMs } = load
  const value = 'x'.repeat(bytes)
  const limits = deadlineMs === undefined ? {} : { deadlineMs }
  const call = (): Promise<unknown> =>
    operation === 'get' ? zk.get(path, limits) : zk.set(path, value, limits)
  const startMs = performance.now()
  const results = await Promise.allSettled(Array.from({ length: calls }, call))
  const elapsedMs = performance.now() - startMs
  const failed = results.filter((result) => result.status === 'rejected')
  for (const { reason } of failed)
    if (!(reason instanceof ZooKeeperError) || reason.code !== 'OperationTimeout') throw reason
  return { elapsedMs, failures: failed.length }
}

async function measure(session: Session, load: HolderLoad): Promise<Outcome> {
  if (load.trickleMs === undefined) return timeCalls(session, load)
  const trickle = setInterval(() => void session.zk.get(session.path), load.trickleMs)
  try {
    await delay(trickleLeadMs)
    return await timeCalls(session, load)
  } finally {
    clearInterval(trickle)
  }
}

// Each load gets a new session, so that no load profits from a window that an earlier one opened. To save time, that session is opened
// while the other clients take their turns.
const nextSessionsByAddress = new Map<string, Promise<Session>>()
for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line) as LoadRequest
  const session = await (nextSessionsByAddress.get(request.address) ?? openSession(request.address))
  const outcome = await measure(session, request)
  // Replies arrive in order, so this also waits for the trickle and for the reads that missed their deadline.
  await session.zk.exists(session.path)
  assert.ok(session.leadership?.isHeld !== false, `The leadership was lost in ${request.name}.`)
  void session.zk.close()
  nextSessionsByAddress.set(request.address, openSession(request.address))
  console.log(JSON.stringify(outcome))
}
