/**
 * A write that is conditional on the node's version, and is applied at most once however often it is sent.
 *
 * After a connection loss, the outcome may be unknown. The write is then resent unchanged, because only one write per version can succeed.
 * If the version has moved on, the node's data may show that another write won. If the data equals this write's, only a server that keeps
 * outcomes could tell who wrote it.
 */
import { type Stat, ZooKeeperError } from '@quorate/client/core'
import { wakeAfterConflict } from '@quorate/client/calls/call-budget'
import type { BytesClient } from '../foundation/bytes-client.ts'
import type { Limit } from '../foundation/limit.ts'
import { codeOf, isTransient, mayHaveBeenApplied } from '../foundation/outcome.ts'

export interface ConditionalWrite {
  readonly path: string
  readonly bytes: Uint8Array | null
  /** The version that the node must have. */
  readonly version: number
}

/**
 * @returns the new Stat, or undefined if another client changed the node first
 * @throws ZooKeeperError, with `applied: 'unknown'` if the outcome is unknown, or the limit's error
 */
export async function writeConditionally(
  zk: BytesClient,
  { path, bytes, version }: ConditionalWrite,
  limit: Limit,
): Promise<Stat | undefined> {
  let isInDoubt = false
  for (;;) {
    try {
      return await zk.set(path, bytes, { version, ...limit.call })
    } catch (error) {
      if (codeOf(error) === 'BadVersion') {
        if (!isInDoubt || (await isOthers(zk, { path, bytes, version }, limit))) return undefined
        throw new ZooKeeperError('ConnectionLoss', { path, op: 'setData', applied: 'unknown' })
      }
      if (limit.isOver || !isTransient(error)) throw limit.errorOfWrite(error, isInDoubt)
      isInDoubt ||= mayHaveBeenApplied(error)
      // If the deadline or signal ends the pause, the next attempt reports it, with `applied: 'unknown'` if needed.
      await limit.pause(pauseMs(zk)).catch(() => {})
    }
  }
}

/** The random pause before retrying on a busy server or a contended node: up to 2^attempt ms, and at most 200 ms. */
export function pauseMs(zk: BytesClient, attempt = 6): number {
  return zk.world.random.next() * Math.min(pauseMsMax, 2 ** attempt)
}

const pauseMsMax = 200

/** Pauses after another client has changed the node first. @throws the limit's error */
export function pauseAfterConflict(zk: BytesClient, attempt: number, limit: Limit): Promise<void> {
  const delayMs = pauseMs(zk, attempt)
  return limit.wait((wake) => {
    const alarm = wakeAfterConflict(limit.clock, delayMs, wake)
    return [() => alarm.cancel()]
  })
}

/** After a lost reply: whether the node's data proves that another write replaced `version`, so that this one was not applied. */
async function isOthers(
  zk: BytesClient,
  { path, bytes, version }: ConditionalWrite,
  limit: Limit,
): Promise<boolean> {
  try {
    await zk.sync(path, limit.call)
    const { value, stat } = await zk.getWithStat(path, limit.call)
    return stat.version === version + 1 && !areEqual(value, bytes)
  } catch (error) {
    throw limit.errorOfWrite(error, true)
  }
}

export function areEqual(a: Uint8Array | null, b: Uint8Array | null): boolean {
  const one = a ?? none
  const other = b ?? none
  return one.length === other.length && one.every((byte, i) => byte === other[i])
}

const none = new Uint8Array(0)
