/** An `s3://` location on the command line. */
import { bucketUrlRule, parseBucketUrl } from '@quorate/config/storage/bucket-url'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { BucketError } from '@quorate/server/features/backup/bucket/bucket-error'
import { DataToolError } from './data-tool-error.ts'

/** Runs requests for one location. @throws DataToolError BUCKET_URL_INVALID, BUCKET_REQUEST_FAILED */
export async function atLocation<T>(name: string, work: (url: string) => Promise<T>): Promise<T> {
  const url = parseBucketUrl(name)
  if (url === undefined)
    throw new DataToolError('BUCKET_URL_INVALID', `The URL is invalid. ${bucketUrlRule}`)
  try {
    return await work(url)
  } catch (cause) {
    if (!(cause instanceof BucketError)) throw cause
    throw new DataToolError('BUCKET_REQUEST_FAILED', `Cannot use ${url}: ${cause.message}.`, cause)
  }
}

/** A bucket has no empty folders, so any prefix of an object counts as one. */
export async function isFolder(bucket: Bucket, url: string): Promise<boolean> {
  return (await bucket.list(url).next()).done !== true || /^s3:\/\/[^/]+$/.test(url)
}

/** False for a folder. @throws DataToolError BUCKET_PATH_MISSING if it is neither */
export function isObject(name: string, bucket: Bucket = new Bucket()): Promise<boolean> {
  return atLocation(name, async (url) => {
    if (await isFolder(bucket, url)) return false
    if ((await bucket.size(url)) !== undefined) return true
    const message = `There is no object at or below ${url}. Check the prefix and AWS_ENDPOINT_URL.`
    throw new DataToolError('BUCKET_PATH_MISSING', message)
  })
}
