/** The objects of a bucket, by their `s3://` URLs. A request that fails may still have had its effect. */

export interface BucketEntry {
  /** Relative to the listed URL. That of a folder, or of a tool's folder marker, ends with a slash or is empty. */
  readonly name: string
  readonly bytes: number
  readonly modifiedAtMs: number
}

export interface UploadOptions {
  /** Needed above 78 GiB, where parts must be larger. */
  readonly bytes?: number
  /** Runs before the first part of a multipart upload is sent. */
  readonly started?: (uploadId: string) => Promise<void>
}

/** The fields of the errors that a store throws. */
export interface StoreFailure {
  readonly code?: string | undefined
  readonly status?: number | undefined
}

export interface ObjectStore {
  /** The objects and folders directly below `url`, or all objects below it. */
  list(url: string, options?: { readonly isRecursive?: boolean }): AsyncIterable<BucketEntry>
  /** Undefined if there is no such object. */
  size(url: string): Promise<number | undefined>
  /** The whole of a small object. */
  read(url: string): Promise<Uint8Array>
  put(url: string, body: Uint8Array | string): Promise<void>
  /** Fails if the object exists with other contents. */
  putIfAbsent(url: string, body: Uint8Array): Promise<void>
  /** The object appears only if `source` ends without an error. Fails if another exists. */
  upload(
    url: string,
    source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    options?: UploadOptions,
  ): Promise<void>
  /** Frees the parts of a multipart upload, unless it has ended. */
  abort(url: string, uploadId: string): Promise<void>
  /** A failure leaves the rest in place. @param pausesMs the waits before each retry */
  delete(urls: readonly string[], pausesMs?: readonly number[]): Promise<void>
}

export async function collect<T>(source: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = []
  for await (const item of source) items.push(item)
  return items
}
