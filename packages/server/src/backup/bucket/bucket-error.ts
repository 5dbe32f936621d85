/** A failed request to an object store, with its cause and remedy. */

export interface SdkError extends Error {
  readonly code?: string
  readonly Region?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> }
}

/** The first pattern that matches the action, the error's code and HTTP status applies. */
// prettier-ignore
const remedies: readonly (readonly [RegExp, string])[] = [
  [/Credentials|AccessKey|Signature|Token/, 'Check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, the profile or the role'],
  [/INVALID_CHAR/, 'Remove the line break or other stray character from the credentials'],
  [/INVALID_URL|EPROTO/, 'Begin AWS_ENDPOINT_URL with the scheme that the store uses, http:// or https://'],
  [/ListBucket NoSuchKey/, "Remove the bucket's name from AWS_ENDPOINT_URL"],
  [/ENOENT|EISDIR/, 'Check the files that the AWS_* variables name'],
  [/Skewed/, "Correct this machine's clock"],
  [/NoSuchBucket/, 'Create the bucket, or correct its name'],
  [/NoSuchKey/, 'Check the name'],
  [/ 409| 412/, 'Another writer has taken this name'],
  [/InvalidObjectState/, 'Restore the object from its archival storage class'],
  [/Quota|Full| 507/, 'Free space in the store, or raise its quota'],
  [/AccessDenied| 403/, 'Allow this action in the policies of the user and the bucket'],
  [/CERT|UNABLE_TO_VERIFY/, "Check the store's certificate, and set AWS_CA_BUNDLE for a private CA"],
  [/ 429| 5\d\d/, 'Check the load and health of the store'],
  [/./, 'Check that the store is reachable, and AWS_ENDPOINT_URL and AWS_REGION'],
]

/** It has no `cause`, because the SDK's error holds the signed request. */
export class BucketError extends Error {
  override readonly name = 'BucketError'
  /** S3's or the system's, such as `NoSuchKey` or `ECONNREFUSED`. */
  readonly code: string
  /** The HTTP status, if the store has answered. */
  readonly status: number | undefined

  /** @param action as an IAM policy names it, such as `PutObject` */
  constructor(action: string, error: SdkError) {
    const [code, status] = [error.code ?? error.name, error.$metadata?.httpStatusCode]
    const kind = (status ?? 0) < 300 ? code : `${code}, HTTP ${status}`
    const [, remedy] = remedies.find(([pattern]) => pattern.test(`${action} ${kind}`))!
    const text = code === 'TimeoutError' ? 'there was no reply in time' : error.message
    const detail = withoutSecrets(text).split('\n')[0]!.slice(0, 300).replace(/\.$/, '')
    super(`s3:${action} failed (${kind})${detail && `: ${detail}`}. ${remedy}`)
    this.code = code
    this.status = status
  }
}

function withoutSecrets(message: string): string {
  let text = message.replaceAll(/\/\/\S*@/g, '//')
  for (const secret of [process.env['AWS_SECRET_ACCESS_KEY'], process.env['AWS_SESSION_TOKEN']])
    if (secret) text = text.replaceAll(secret, '***')
  return text
}
