/**
 * Deletes a recipe's nodes despite connection losses. A leftover node would block other clients for as long as the session lives (kazoo
 * #732).
 *
 * A removal ends when the node is gone, or when the session ends and takes its ephemeral nodes with it. It ignores deadlines and signals.
 * If the server refuses it, which may last long, the caller gets that error and the removal continues in the background. A repeated
 * removal replaces that background work. If the node is a contender's, and its removal stays denied for a session timeout, the client
 * gives its session up, because nothing else frees that place.
 */
import type { CallOptions, Stat } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { callerOf } from '@quorate/client/calls/caller'
import * as LockTimes from '@quorate/client/session/lock-times'
import { type AbortSource, abortSource } from './abort-source.ts'
import type { BytesClient } from './bytes-client.ts'
import {
  codeOf,
  isSessionOver,
  isTransient,
  mayPass,
  pause,
  pauseBeforeRetry,
  refusalOf,
  sessionOf,
  Setbacks,
} from './outcome.ts'

/** Receives each refusal of a background removal. */
type OnRefused = (error: unknown) => void

interface Removal {
  /** Identifies the node. Several nodes of one session may have had the same path. */
  readonly name: string
  readonly onRefused?: OnRefused | undefined
}

/** The {@link OnRefused} of a node of the current session that blocks other clients. */
export function givingUpSession(zk: BytesClient, path: string): OnRefused {
  const session = sessionOf(zk)
  let deniedAtMs = Infinity
  return (error) => {
    const nowMs = zk.world.clock.nowMs()
    deniedAtMs = refusalOf(error) === 'denial' ? Math.min(deniedAtMs, nowMs) : Infinity
    if (nowMs - deniedAtMs >= zk.timeout * LockTimes.leftover && sessionOf(zk) === session)
      callerOf(zk).shared.session.abandon(path)
  }
}

/** Deletes the node. Also resolves if the node is already gone or the session has ended. */
export function removeNode(zk: BytesClient, path: string, onRefused?: OnRefused): Promise<void> {
  return persist(zk, { name: path, onRefused }, (call) =>
    zk.delete(path, call).catch(async (error: unknown) => {
      // A missing grant is reported for a missing node too.
      if (codeOf(error) !== 'NoAuth' || (await zk.exists(path, call).catch(() => {})) !== null)
        throw error
    }),
  )
}

/**
 * Like `removeNode`, for a node that may be missing or belong to another client. It syncs first, because the current server may lag behind
 * the one that received the create.
 */
export function removeNodeIf(
  zk: BytesClient,
  path: string,
  isOurs: (stat: Stat) => boolean,
  removal: Removal = { name: path },
): Promise<void> {
  return persist(zk, removal, async (call) => {
    const [, stat] = await Promise.all([zk.sync(path, call), zk.exists(path, call)])
    if (stat !== null && isOurs(stat)) await zk.delete(path, call)
  })
}

/**
 * Waits for the cleanup at the end of a `using` block. It ignores temporary errors, so that they do not mask the block's own outcome, and
 * does not wait out an outage. The removal completes once a server accepts writes again.
 */
export async function endBlock(zk: BytesClient, cleanup: Promise<void>): Promise<void> {
  try {
    await callerOf(zk).shared.openCalls.whileAnswered(cleanup, zk.world.clock)
  } catch (error) {
    if (!mayPass(error)) throw error
  }
}

/** Deletes any node that a create with this prefix left below `parent`. Never rejects, because it may run in the background. */
export async function removeProtected(
  zk: BytesClient,
  parent: string,
  prefix: string,
  onRefused?: OnRefused,
): Promise<void> {
  try {
    await persist(zk, { name: `${childPath(parent, prefix)}*`, onRefused }, async (call) => {
      await zk.sync(parent, call)
      for (const name of await zk.children(parent, call))
        if (name.startsWith(prefix)) await zk.delete(childPath(parent, name), call)
    })
  } catch {
    // A refused removal continues in the background.
  }
}

interface BackgroundRemoval extends Pick<Removal, 'onRefused'> {
  readonly replaced: AbortSource
}

/** The background removals of each client, by the name of their node. */
const refusedByClient = new WeakMap<BytesClient, Map<string, BackgroundRemoval>>()

async function persist(
  zk: BytesClient,
  removal: Removal,
  remove: (call: CallOptions) => Promise<void>,
): Promise<void> {
  const session = sessionOf(zk)
  const attempt = async (): Promise<unknown> => {
    // A renewing client would take the calls over into its next session, which it may not get for a long time.
    const expiry = abortSource()
    const stopListening = zk.on('state', ({ state }) => {
      if (state === 'expired') expiry.abort()
    })
    try {
      return await remove({ signal: expiry.signal })
    } catch (error) {
      const isOver = expiry.signal.aborted || isSessionOver(error) || sessionOf(zk) !== session
      return isOver || codeOf(error) === 'NoNode' ? undefined : error
    } finally {
      stopListening()
    }
  }
  const earlier = refusedByClient.get(zk)?.get(removal.name)
  earlier?.replaced.abort()
  const { name, onRefused = earlier?.onRefused } = removal
  for (;;) {
    const error = await attempt()
    if (error === undefined) return
    if (!isTransient(error)) {
      if (mayPass(error)) void continueRefused(zk, { name, onRefused }, attempt, error)
      throw error
    }
    await pauseBeforeRetry(zk)
  }
}

/** @param attempt resolves to its error, if the node may remain */
async function continueRefused(
  zk: BytesClient,
  { name, onRefused }: Removal,
  attempt: () => Promise<unknown>,
  refusal: unknown,
): Promise<void> {
  const session = sessionOf(zk)
  const refusedByName = refusedByClient.get(zk) ?? new Map<string, BackgroundRemoval>()
  const replaced = abortSource()
  refusedByName.get(name)?.replaced.abort()
  refusedByClient.set(zk, refusedByName.set(name, { replaced, onRefused }))
  const setbacks = new Setbacks(zk.world, `The removal of ${name}, which may block other clients,`)
  for (let error = refusal; mayPass(error); error = await attempt()) {
    onRefused?.(error)
    await pause(zk, setbacks.failed(error), replaced.signal)
    if (replaced.signal.aborted || sessionOf(zk) !== session) break
  }
  if (refusedByName.get(name)?.replaced === replaced) refusedByName.delete(name)
}
