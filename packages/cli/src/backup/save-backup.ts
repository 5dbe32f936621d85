/** Downloads a backup, verifies it and moves it to its final path, for `quorate backup` and `quorate partitions merge`. */
import { createReadStream, existsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { reasonOf } from '@quorate/data-tools/reporting'
import { counted } from '@quorate/protocol/platform/message-parts'
import { checkBackupConsistent } from '@quorate/log/backup/read-backup'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { BucketError } from '@quorate/server/features/backup/bucket/bucket-error'
import type { AdminRequest } from '../connection/admin-request.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { isOutputClosed, writeOutput } from '../terminal/text-output.ts'
import { atLocation, isFolder } from './bucket-location.ts'
import { DataToolError } from './data-tool-error.ts'
import { verifyBackup } from './verify-backup.ts'
import { exists, PrivateFile } from './private-file.ts'
import { downloadSnapshot } from './snapshot-download.ts'

/**
 * Sends no request unless the file can be created.
 * @param destination a file or a directory, on disk or in a bucket
 * @returns the file's path
 */
export async function saveBackup(
  destination: string,
  download: AdminRequest,
  { say }: Messages,
): Promise<string> {
  if (isBucketUrl(destination)) return await uploadBackup(destination, download, say)
  const isDirectory =
    destination.endsWith('/') || (existsSync(destination) && statSync(destination).isDirectory())
  const file = isDirectory ? new PrivateFile(destination) : PrivateFile.beside(destination)
  try {
    const { zxid, description } = await downloadVerified(download, file)
    const path = isDirectory ? join(destination, datedName(zxid)) : destination
    file.publish(path)
    say(`Saved ${path}: ${description}.`)
    return path
  } finally {
    file.close()
  }
}

function datedName(zxid: Zxid): string {
  return `snapshot.${formatZxid(zxid)}.${new Date().toISOString().replaceAll(/[-:.]/g, '')}`
}

/** The backup is verified in a temporary file, and the store verifies the checksum of each part. */
function uploadBackup(name: string, download: AdminRequest, say: Messages['say']): Promise<string> {
  return atLocation(name, async (location) => {
    const bucket = new Bucket()
    const isDirectory = (await isFolder(bucket, location)) || name.endsWith('/')
    if (!isDirectory && (await bucket.size(location)) !== undefined) throw exists(location)
    const file = new PrivateFile(tmpdir())
    try {
      const { zxid, description } = await downloadVerified(download, file)
      const url = isDirectory ? `${location}/${datedName(zxid)}` : location
      await bucket.upload(url, chunksOf(file.path), { bytes: statSync(file.path).size })
      say(`Saved ${url}: ${description}.`)
      return url
    } catch (error) {
      throw error instanceof BucketError && error.status === 412 ? exists(location) : error
    } finally {
      file.close()
    }
  })
}

/** Writes nothing to standard output until the whole backup is verified. */
export async function pipeBackup(download: AdminRequest, { warn }: Messages): Promise<void> {
  const file = new PrivateFile(tmpdir())
  try {
    const { description } = await downloadVerified(download, file)
    await copyToOutput(file.path)
    warn(`Wrote the backup to standard output: ${description}.`)
  } finally {
    file.close()
  }
}

async function* chunksOf(path: string): AsyncGenerator<Buffer> {
  const progress = startProgress('Writing')
  const total = statSync(path).size
  let done = 0
  try {
    for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
      yield chunk
      progress.update({ done: (done += chunk.length), total, unit: 'bytes' })
    }
  } finally {
    progress.end()
  }
}

async function copyToOutput(path: string): Promise<void> {
  try {
    for await (const chunk of chunksOf(path)) writeOutput(chunk)
  } catch (error) {
    // With the cause attached, a closed pipe would count as a success, as it does for a listing.
    throw new DataToolError(
      'OUTPUT_UNWRITABLE',
      `The backup on standard output is incomplete: ${reasonOf(error)}.`,
      isOutputClosed(error) ? undefined : error,
    )
  }
}

async function downloadVerified(
  download: AdminRequest,
  file: PrivateFile,
): Promise<{ readonly zxid: Zxid; readonly description: string }> {
  const { zxid: statedZxid, bytes } = await downloadSnapshot(download, file)
  file.finish()
  const backup = verifyBackup(file.path, statedZxid)
  const { zxid, nodeCount } = backup
  checkBackupConsistent(backup, zxid)
  const verified = backup.isDigestVerified
    ? 'checksums and digest verified'
    : 'checksums verified, no digest'
  const description = `zxid 0x${formatZxid(zxid)}, ${counted(nodeCount, 'node')}, ${bytes} bytes, ${verified}`
  return { zxid, description }
}
