/** Sends a change stream as server-sent events. It takes the next page only when the reader has taken the last one. */
import { StringDecoder } from 'node:string_decoder'
import type { StreamedChange } from '@quorate/client'
import { changeFields, isText } from '@quorate/client/node/json-fields'
import type { ChangesQuery } from '../contract/changes.ts'
import type { EventStream } from '../event-stream.ts'
import { bufferOf } from '../tree/node-json.ts'
import { treeError } from '../tree/tree-error.ts'
import type { UserClient } from '../users/user-client.ts'
import { UnsentValues } from './unsent-values.ts'

/** A serving server reports progress every few seconds. The client would wait forever for one that has lost its quorum. */
const silenceMaxMs = 20_000
/** The memory of a decoded change, besides its path and value. */
const changeBytes = 256
/** A waiting stream holds its batch and the next one, which is assumed to have as many changes. */
const batchCount = 2
const pieceBytes = 16_384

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
  const values = new UnsentValues(events)
  const changes = zk.changes(path, {
    recursive,
    initial,
    from,
    progress: true,
    signal,
    codec: values,
  })
  // In a loop, the variable would keep each batch in memory until the next one arrives.
  const sendBatch = async (): Promise<boolean> => {
    const batch = await unlessSilent(changes.nextBatch())
    if (batch === undefined) return false
    const bytes = batch.reduce((sum, it) => sum + changeBytes + it.path.length, 0)
    for (const change of batch)
      for (const piece of eventPieces(change))
        if (!events.write(piece)) await values.drained(batchCount * bytes)
    for (const { value } of batch) if (value) values.sent(value)
    return true
  }
  let isStarted = false
  try {
    await unlessSilent(changes.opened())
    events.start(path)
    isStarted = true
    while (await sendBatch());
    throw treeError(
      'UNAVAILABLE',
      'The session of this stream has ended. Resume from the last cursor.',
    )
  } catch (cause) {
    if (!isStarted && !signal.aborted) throw cause
    events.end(cause)
  } finally {
    await changes.return()
    values.clear()
  }
}

/** The text of an event. A long value is encoded piece by piece, as the reader takes it, so that the stream needs no copy of it. */
function* eventPieces(change: StreamedChange<Uint8Array | null>): Generator<string> {
  const { value, cursor } = change
  if (!value || value.length <= pieceBytes) {
    yield `id: ${cursor}\ndata: ${JSON.stringify(changeFields(change))}\n\n`
    return
  }
  const bytes = bufferOf(value)
  const name = isText(bytes) ? 'value' : 'valueBase64'
  const fields = { ...changeFields({ ...change, cursor, value: null }), value: undefined }
  yield `id: ${cursor}\ndata: ${JSON.stringify(fields).slice(0, -1)},"${name}":"`
  const decoder = new StringDecoder(name === 'value' ? 'utf8' : 'base64')
  for (let at = 0; at < bytes.length; at += pieceBytes)
    yield JSON.stringify(decoder.write(bytes.subarray(at, at + pieceBytes))).slice(1, -1)
  yield `${decoder.end()}"}\n\n`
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
