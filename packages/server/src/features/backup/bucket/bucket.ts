/** The objects of an S3 bucket. Each method takes a URL in the form that `parseBucketUrl` returns, and throws `BucketError`. */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type {
  CompletedPart,
  ListObjectsV2Output,
  ListObjectsV2Request,
  S3,
} from '@aws-sdk/client-s3'
import {
  type BucketEntry,
  collect,
  type ObjectStore,
  type UploadOptions,
} from '@quorate/backup/directory/object-store'
import { BucketError } from './bucket-error.ts'
import { S3Connection } from './s3-connection.ts'
import { encryptionSetting } from './store-settings.ts'

type Chunks = Parameters<ObjectStore['upload']>[1]

const partBytesMin = 8 * 1_048_576
const partCountMax = 10_000
/** This leaves most of the SDK's 50 sockets to the archiving of the log. */
const concurrentDeletesMax = 16
/** A long transfer survives a brief outage, which the SDK's own retries do not. */
const retryPausesMs: readonly number[] = [1_000, 4_000, 10_000]

export class Bucket implements ObjectStore {
  readonly #s3: S3Connection
  #hasConditionalWrites = true

  constructor(silenceMsMax = 20_000) {
    this.#s3 = new S3Connection(silenceMsMax)
  }

  /** The objects and folders directly below `url`, or all objects below it. */
  async *list(
    url: string,
    { isRecursive }: { isRecursive?: boolean } = {},
  ): AsyncGenerator<BucketEntry> {
    const { Key: Prefix, ...bucket } = objectAt(`${url}/`)
    const query = { ...bucket, Prefix, Delimiter: isRecursive ? undefined : '/' }
    let token: string | undefined
    do {
      const page = await this.#page({ ...query, ContinuationToken: token })
      for (const { Key, Size, LastModified } of page.Contents ?? [])
        yield { name: Key!.slice(Prefix.length), bytes: Size!, modifiedAtMs: Number(LastModified) }
      for (const folder of page.CommonPrefixes ?? [])
        yield { name: folder.Prefix!.slice(Prefix.length), bytes: 0, modifiedAtMs: 0 }
      token = page.NextContinuationToken
    } while (token)
  }

  /** Undefined if there is no such object. Unlike HEAD, a listing tells that from a missing bucket or permission. */
  async size(url: string): Promise<number | undefined> {
    const { Key: Prefix, ...bucket } = objectAt(url)
    const page = await this.#page({ ...bucket, Prefix, Delimiter: '/' })
    return page.Contents?.find(({ Key }) => Key === Prefix)?.Size
  }

  /** A download that breaks is resumed, as long as each attempt makes progress. */
  async *get(url: string, pausesMs: readonly number[] = retryPausesMs): AsyncGenerator<Uint8Array> {
    for (let offset = 0, rest = {}; ;) {
      const start = offset
      const input = { ...objectAt(url), ...rest }
      const request = () => this.#s3.send('GetObject', (s3) => s3.getObject(input))
      const { Body, ETag } = await withRetries(request, pausesMs)
      try {
        for await (const chunk of Body as AsyncIterable<Uint8Array>) {
          offset += chunk.length
          yield chunk
        }
        return
      } catch (error) {
        if (offset === start) throw new BucketError('GetObject', error as Error)
        rest = { Range: `bytes=${offset}-`, IfMatch: ETag }
      }
    }
  }

  /** The whole of a small object. */
  async read(url: string): Promise<Buffer> {
    return Buffer.concat(await collect(this.get(url, [])))
  }

  async put(url: string, body: Uint8Array | string): Promise<void> {
    const input = { ...objectAt(url), ...encryptionSetting(), Body: body }
    await this.#s3.send('PutObject', (s3) => s3.putObject(input))
  }

  /** Fails with status 412 if the object exists with other contents. */
  async putIfAbsent(url: string, body: Uint8Array): Promise<void> {
    const input = { ...objectAt(url), ...encryptionSetting(), Body: body }
    try {
      await this.#ifAbsent(url, (s3, IfNoneMatch) => s3.putObject({ ...input, IfNoneMatch }))
    } catch (error) {
      // The object may come from an attempt whose reply was lost.
      if ((error as BucketError).status !== 412 || !(await this.read(url)).equals(body)) throw error
    }
  }

  /** Holds one part in memory. The object appears only if `source` ends without an error. Status 412 means that another exists. */
  async upload(
    url: string,
    source: Chunks,
    { bytes = 0, started }: UploadOptions = {},
  ): Promise<void> {
    const partBytes = Math.max(partBytesMin, Math.ceil(bytes / partCountMax))
    const object = objectAt(url)
    const Metadata = { upload: randomUUID() }
    const creation = { ...object, ...encryptionSetting(), Metadata }
    const write: <T>(request: (s3: S3) => Promise<T>) => Promise<T> = (request) =>
      withRetries(() => this.#s3.send('PutObject', request))
    const Parts: CompletedPart[] = []
    let UploadId: string | undefined
    try {
      for await (const Body of partsOf(source, partBytes)) {
        if (UploadId === undefined) {
          if (Body.length < partBytes) return await this.putIfAbsent(url, Body)
          UploadId = (await write((s3) => s3.createMultipartUpload(creation))).UploadId!
          await started?.(UploadId)
        }
        const part = { ...object, UploadId, PartNumber: Parts.length + 1, Body }
        const { ETag } = await write((s3) => s3.uploadPart(part))
        Parts.push({ PartNumber: part.PartNumber, ETag })
      }
      const input = { ...object, UploadId, MultipartUpload: { Parts } }
      const complete = () =>
        this.#ifAbsent(url, (s3, IfNoneMatch) =>
          s3.completeMultipartUpload({ ...input, IfNoneMatch }),
        )
      await withRetries(complete).catch(async (error: unknown) => {
        // An attempt whose reply was lost may have completed the upload.
        const head = await this.#s3.send('GetObject', (s3) => s3.headObject(object)).catch(() => {})
        if (head?.Metadata?.['upload'] !== Metadata.upload) throw error
      })
    } catch (error) {
      if (UploadId !== undefined) await this.abort(url, UploadId).catch(() => {})
      throw error
    }
  }

  /** Frees the parts of a multipart upload, unless it has ended. */
  async abort(url: string, uploadId: string): Promise<void> {
    const input = { ...objectAt(url), UploadId: uploadId }
    try {
      await this.#s3.send('AbortMultipartUpload', (s3) => s3.abortMultipartUpload(input))
    } catch (error) {
      if (![400, 404].includes((error as BucketError).status ?? 0)) throw error
    }
  }

  /** Deletes each object with a request of its own, because some stores lack `DeleteObjects`. A failure leaves the rest in place. */
  async delete(
    urls: readonly string[],
    pausesMs: readonly number[] = retryPausesMs,
  ): Promise<void> {
    for (let at = 0; at < urls.length; at += concurrentDeletesMax) {
      const batch = urls.slice(at, at + concurrentDeletesMax)
      const deletes = batch.map((url) => withRetries(() => this.#deleteOne(url), pausesMs))
      for (const result of await Promise.allSettled(deletes))
        if (result.status === 'rejected') throw result.reason
    }
  }

  #deleteOne(url: string): Promise<void> {
    return this.#s3.send('DeleteObject', async (s3) => {
      // Unlike Amazon S3, some stores report that the object is already gone.
      await s3.deleteObject(objectAt(url)).catch((error: Error) => {
        if (error.name !== 'NoSuchKey') throw error
      })
    })
  }

  #page(input: ListObjectsV2Request): Promise<ListObjectsV2Output> {
    return this.#s3.send('ListBucket', async (s3) => {
      const page = await s3.listObjectsV2(input)
      // The SDK reads any other document, such as a proxy's page, as an empty listing.
      if (page.IsTruncated === false || page.NextContinuationToken) return page
      throw Object.assign(new Error('the reply is not a listing'), { code: 'InvalidReply' })
    })
  }

  async #ifAbsent(url: string, put: (s3: S3, condition?: '*') => Promise<unknown>): Promise<void> {
    // Some stores ignore the condition, and some refuse it.
    if ((await this.size(url)) !== undefined) {
      const refusal = { name: 'PreconditionFailed', $metadata: { httpStatusCode: 412 } }
      throw new BucketError('PutObject', { ...refusal, message: '' })
    }
    const condition = this.#hasConditionalWrites ? '*' : undefined
    try {
      await this.#s3.send('PutObject', (s3) => put(s3, condition))
    } catch (error) {
      const { status, code } = error as BucketError
      if (!condition || (status !== 501 && code !== 'NotImplemented')) throw error
      this.#hasConditionalWrites = false
      await this.#ifAbsent(url, put)
    }
  }
}

function objectAt(url: string): { readonly Bucket: string; readonly Key: string } {
  const [, , bucket, ...segments] = url.split('/')
  return { Bucket: bucket!, Key: segments.join('/') }
}

async function withRetries<T>(request: () => Promise<T>, pausesMs = retryPausesMs): Promise<T> {
  for (const pauseMs of pausesMs) {
    try {
      return await request()
    } catch (error) {
      if (![undefined, 429, 500, 502, 503, 504].includes((error as BucketError).status)) throw error
      await delay(pauseMs)
    }
  }
  return await request()
}

/** Each part overwrites the previous one. */
async function* partsOf(source: Chunks, bytes: number): AsyncGenerator<Buffer> {
  const part = Buffer.allocUnsafe(bytes)
  let length = 0
  for await (const chunk of source)
    for (let at = 0; at < chunk.length;) {
      if (length === bytes) yield part
      length %= bytes
      const piece = chunk.subarray(at, at + bytes - length)
      part.set(piece, length)
      length += piece.length
      at += piece.length
    }
  yield part.subarray(0, length)
}
