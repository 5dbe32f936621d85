/** Shows this machine's files as the bucket `s3://disk`, without the SDK. Like a real bucket, it has no empty folders. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { join, relative } from 'node:path'
import { mock } from 'node:test'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { BucketError } from '@quorate/server/features/backup/bucket/bucket-error'
import { S3Connection } from '../../../server/src/features/backup/bucket/s3-connection.ts'
import { run } from '../../src/restore/restore-command.ts'
import { runTool } from '../tool-run.ts'

export const disk = 's3://disk'

export function bucketError(code: string): BucketError {
  return new BucketError('GetObject', Object.assign(new Error(''), { code }))
}

function keysBelow(folder: string): readonly string[] {
  if (!fs.existsSync(`${folder}/.`)) return []
  return fs
    .readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((it) => it.isFile())
    .map((it) => relative(folder, join(it.parentPath, it.name)))
}

export const diskBucket: { [Name in 'list' | 'size' | 'get']: Bucket[Name] } = {
  async *list(url, { isRecursive = false } = {}) {
    const keys = keysBelow(url.slice(disk.length))
    for (const name of new Set(isRecursive ? keys : keys.map((it) => it.replace(/\/.*/, '/'))))
      yield { name, bytes: 0, modifiedAtMs: 0 }
  },
  async size(url) {
    const stats = fs.statSync(url.slice(disk.length), { throwIfNoEntry: false })
    return stats?.isFile() ? stats.size : undefined
  },
  async *get(url) {
    if (!fs.existsSync(url.slice(disk.length))) throw bucketError('NoSuchKey')
    yield fs.readFileSync(url.slice(disk.length))
  },
}

/** Any request but a read fails. @returns a function that ends the replacement */
export function useDiskBucket(): () => void {
  const mocks = [
    ...(['list', 'size', 'get'] as const).map((it) =>
      mock.method(Bucket.prototype, it, diskBucket[it]),
    ),
    mock.method(S3Connection.prototype, 'send', (action: string) => assert.fail(action)),
  ]
  return () => mocks.forEach((it) => it.mock.restore())
}

/** A dry run from the bucket must print what one from the directory prints, with URLs in place of the paths. */
export async function assertSameFromBucket(from: string, args: readonly string[]): Promise<void> {
  const print = async (source: string) =>
    JSON.stringify(await runTool(run, [source, ...args, '--dry-run']))
  using _ = { [Symbol.dispose]: useDiskBucket() }
  const top = from.replace(/\/history-.*/, '')
  assert.equal(await print(disk + from), (await print(from)).replaceAll(top, disk + top))
}
