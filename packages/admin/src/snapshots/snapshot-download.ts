/**
 * Takes a snapshot for a download. It is sent from a file in dataDir, so that a slow reader holds up nothing. If that file cannot be
 * written, it is sent from memory, which may then be the only copy of the data.
 *
 * Compatibility: Apache ZooKeeper sends no snapshot unless it can write the file.
 */
import { Readable } from 'node:stream'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import {
  callInBackground,
  openReadable,
  type ReadableFile,
} from '@quorate/server/disk/background-files'
import { snapshotStream } from '@quorate/server/storage/snapshot-stream'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { AdminContext } from '../admin-context.ts'
import { notServingError } from '../commands/command-reply.ts'
import { HttpError } from '../http-error.ts'
import {
  isPartitioned,
  openPartitionedImage,
  writePartitionedSnapshot,
} from './partitioned-snapshot.ts'
import { refusal } from './snapshot-refusal.ts'

/** A transfer that makes no progress for this long is disconnected. */
export const stalledMsMax = 60_000

interface Description {
  readonly zxid: Zxid
  /** Unknown if the snapshot is sent from memory. */
  readonly bytes?: number
}

interface Download extends Description {
  readonly stream: Readable
}

/**
 * Writes an ordinary snapshot of the root group.
 * @throws HttpError
 */
export async function writeSnapshot(
  context: AdminContext,
): Promise<Description & { readonly path: string }> {
  const { snapshots } = context.requireParts().core
  const outcome = await snapshots.take()
  if (outcome.type === 'unavailable') throw unavailable()
  if (outcome.type === 'failed')
    throw refusal('SNAPSHOT_NOT_WRITTEN', `Cannot write the snapshot: ${outcome.reason}.`)
  return { ...outcome, bytes: await callInBackground(snapshots.disk, ['size', outcome.path]) }
}

/**
 * The caller must pass the result to {@link sendDownload}.
 * @throws HttpError
 */
export async function openDownload(context: AdminContext): Promise<Download> {
  const obstacle = await context.requireParts().core.snapshots.findObstacle()
  if (obstacle !== undefined)
    throw refusal('SNAPSHOT_NOT_WRITTEN', `This server cannot take a snapshot: ${obstacle}.`)
  try {
    return await (isPartitioned(context) ? fromMergedFile(context) : fromFile(context))
  } catch (error) {
    if (!(error instanceof HttpError) || error.code !== 'SNAPSHOT_NOT_WRITTEN') throw error
    if (context.closing.aborted) throw error
    return await fromMemory(context)
  }
}

export function describeSnapshot(reply: FastifyReply, { zxid, bytes }: Description): void {
  void reply.header('last_zxid', `0x${formatZxid(zxid)}`)
  if (bytes !== undefined) void reply.header('snapshot_size', bytes)
}

export function sendDownload(
  request: FastifyRequest,
  reply: FastifyReply,
  download: Download,
): FastifyReply {
  const { stream, bytes } = download
  if (request.raw.socket.destroyed) {
    stream.destroy()
    return reply.send()
  }
  reply.raw.once('close', () => stream.destroy())
  request.raw.socket.setTimeout(stalledMsMax)
  describeSnapshot(reply, download)
  // Without a length, the chunked encoding shows the client whether it has received everything.
  if (bytes !== undefined) void reply.header('content-length', bytes)
  return reply.type('application/octet-stream').send(stream)
}

async function fromFile(context: AdminContext): Promise<Download> {
  const { disk } = context.requireParts().core.snapshots
  const snapshot = await writeSnapshot(context)
  return { ...snapshot, stream: fileStream(await openReadable(disk, snapshot.path)) }
}

async function fromMergedFile(context: AdminContext): Promise<Download> {
  const { disk } = context.requireParts().core.snapshots
  const { zxid, path } = await writePartitionedSnapshot(context)
  try {
    const bytes = await callInBackground(disk, ['size', path])
    return { zxid, bytes, stream: fileStream(await openReadable(disk, path)) }
  } finally {
    // An open file stays readable. If the removal fails, the next start repeats it.
    await callInBackground(disk, ['remove', path]).catch(() => {})
  }
}

async function fromMemory(context: AdminContext): Promise<Download> {
  if (isPartitioned(context)) {
    const image = await openPartitionedImage(context)
    return { zxid: image.zxid, stream: snapshotStream(image, { cut: image.cutSection }) }
  }
  const image = await context.requireParts().core.snapshots.openImage()
  if (image === undefined) throw unavailable()
  const writesDigest = context.config.digestEnabled
  return { zxid: image.zxid, stream: snapshotStream(image, { writesDigest }) }
}

function unavailable(): HttpError {
  const message = `${notServingError}, or its disk is full. Use a member that is part of the quorum.`
  return refusal('SNAPSHOT_UNAVAILABLE', message)
}

const chunkBytes = 262_144

/** Streams a file at the reader's pace. The stream closes the file when it ends or is destroyed. */
function fileStream(file: ReadableFile): Readable {
  let position = 0
  const stream: Readable = new Readable({
    read: () => void readChunk(),
    destroy: (error, done) => {
      try {
        file.close()
      } catch {
        // The file was only read, so nothing is lost.
      }
      done(error)
    },
  })
  async function readChunk(): Promise<void> {
    try {
      const chunk = await file.read({ position, length: chunkBytes })
      position += chunk.length
      stream.push(chunk.length === 0 ? null : chunk)
    } catch (error) {
      stream.destroy(error as Error)
    }
  }
  return stream
}
