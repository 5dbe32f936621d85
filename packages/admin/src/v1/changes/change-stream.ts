/** Sends a change stream as server-sent events. It takes the next page only when the reader has taken the last one. */
import { changeFields } from '@quorate/client/internal'
import type { ChangesQuery } from '../contract/changes.ts'
import { eventPieces, type EventStream } from '../event-stream.ts'
import { treeError } from '../tree/tree-error.ts'
import type { UserClient } from '../users/user-client.ts'

/** A serving server reports progress every few seconds. The client would wait forever for one that has lost its quorum. */
const silenceMaxMs = 20_000
/** The memory of a decoded change, besides its path and value. */
const changeBytes = 256
/** A waiting stream holds its batch, the text of the current value, and the next batch, which is assumed to be as large. */
const batchCopies = 3

/**
 * Resolves when the stream has ended.
 * @throws ZooKeeperError or HttpError, only before the first event
 */
export async function streamChanges(
  zk: UserClient,
  { path, recursive = false, initial = false, from }: ChangesQuery,
  events: EventStream,
): Promise<void> {
  const { signal } = events
  const changes = zk.changes(path, { recursive, initial, from, progress: true, signal })
  let isStarted = false
  try {
    await unlessSilent(changes.opened())
    events.start(path)
    isStarted = true
    for (let batch; (batch = await unlessSilent(changes.nextBatch()));) {
      const bytes = batch.reduce(
        (sum, it) => sum + changeBytes + it.path.length + (it.value?.length ?? 0),
        0,
      )
      for (const change of batch)
        for (const piece of eventPieces(changeFields(change), change.cursor))
          if (!events.write(piece)) await events.drained(batchCopies * bytes)
    }
    throw treeError(
      'UNAVAILABLE',
      'The session of this stream has ended. Resume from the last cursor.',
    )
  } catch (cause) {
    if (!isStarted && !signal.aborted) throw cause
    events.end(cause)
  } finally {
    await changes.return()
  }
}

async function unlessSilent<T>(answer: Promise<T>): Promise<T> {
  const silence = Promise.withResolvers<never>()
  const timer = setTimeout(() => {
    const message = `This server has not served the stream for ${silenceMaxMs / 1000} seconds. Resume from the last cursor, on another server if possible.`
    silence.reject(treeError('UNAVAILABLE', message))
  }, silenceMaxMs)
  try {
    return await Promise.race([answer, silence.promise])
  } finally {
    clearTimeout(timer)
  }
}
