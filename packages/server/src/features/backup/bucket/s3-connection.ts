/** Loads AWS's SDK at the first request, and sets it up for S3 and compatible stores. No request waits for ever without progress. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { S3 } from '@aws-sdk/client-s3'
import { BucketError, refusesPathStyle, type SdkError } from './bucket-error.ts'
import { pathStyleSetting } from './store-settings.ts'

/** The client passes its options on to the providers of credentials. */
const credentialOptions: object = { ignoreCache: true }
/** A store may correct both the style of the address and the region. */
const correctionsMax = 2

export class S3Connection {
  readonly #silenceMsMax: number
  #client: Promise<S3> | undefined
  /** Successive clients share its sockets. */
  #handler: S3['config']['requestHandler'] | undefined
  /** The bucket's region, if the store has named it. */
  #region: string | undefined
  #isPathStyleRefused = false

  constructor(silenceMsMax: number) {
    this.#silenceMsMax = silenceMsMax
  }

  /** The SDK repeats a throttled or broken request, with exponential backoff. @throws BucketError */
  async send<T>(action: string, request: (s3: S3) => Promise<T>, correctionCount = 0): Promise<T> {
    try {
      const s3 = await (this.#client ??= this.#connect())
      await this.#awaitCredentials(s3)
      return await request(s3)
    } catch (thrown) {
      const error = thrown as SdkError
      // A new client reads the credentials again, which may have been replaced.
      this.#client = undefined
      if (correctionCount === correctionsMax || !this.#learnFrom(error))
        throw new BucketError(action, error)
      return await this.send(action, request, correctionCount + 1)
    }
  }

  /** @returns whether the error says how to address the bucket */
  #learnFrom(error: SdkError): boolean {
    if (refusesPathStyle(error)) {
      this.#isPathStyleRefused = true
      return true
    }
    const region = error.$response?.headers?.['x-amz-bucket-region'] ?? error.Region
    if (!region || !/Redirect|Malformed|Location|Region/.test(error.name)) return false
    this.#region = region
    return true
  }

  async #connect(): Promise<S3> {
    const sdk = await import('@aws-sdk/client-s3')
    const { Agent } = await import('node:https')
    const { config } = new sdk.S3()
    const caFile = process.env['AWS_CA_BUNDLE']
    const hasEndpoint = (await config.serviceConfiguredEndpoint?.()) !== undefined
    const s3 = new sdk.S3({
      region: this.#region ?? (await config.region().catch(() => 'us-east-1')),
      // A private store rarely has a host name for each bucket.
      forcePathStyle: pathStyleSetting() ?? (hasEndpoint && !this.#isPathStyleRefused),
      ...credentialOptions,
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      requestHandler: this.#handler ?? {
        connectionTimeout: this.#silenceMsMax,
        socketTimeout: this.#silenceMsMax,
        // For a large body, the SDK ignores an agent's options, but not an agent.
        ...(caFile && { httpsAgent: new Agent({ ca: await readFile(caFile), keepAlive: true }) }),
      },
    })
    this.#handler = s3.config.requestHandler
    s3.middlewareStack.add(
      (next) => (args) => {
        useContentMd5(args.request as OutgoingRequest)
        return next(args)
      },
      { step: 'build', priority: 'low' },
    )
    return s3
  }

  async #awaitCredentials(s3: S3): Promise<void> {
    const { promise, reject } = Promise.withResolvers<never>()
    const silence = { name: 'CredentialsTimeout', message: 'their source does not respond' }
    const timer = setTimeout(() => reject(silence), this.#silenceMsMax)
    const found = Promise.race([s3.config.credentials(), promise])
    const { accessKeyId, sessionToken = '' } = await found.finally(() => clearTimeout(timer))
    // If the SDK meets this error, it leaves a timer behind, which delays the exit of a command.
    const { validateHeaderValue } = await import('node:http')
    validateHeaderValue('authorization', accessKeyId + sessionToken)
  }
}

interface OutgoingRequest {
  readonly headers: Record<string, string>
  readonly body?: Uint8Array | string
}

/** Every store verifies this checksum, while many refuse the SDK's newer ones. */
function useContentMd5({ headers, body }: OutgoingRequest): void {
  if (body) headers['content-md5'] = createHash('md5').update(body).digest('base64')
}
