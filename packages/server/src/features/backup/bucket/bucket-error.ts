/** A failed request to an object store, with its cause and remedy. */

export interface SdkError extends Error {
  readonly code?: string
  readonly Region?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> }
}

const hostStyleRemedy =
  "The store needs the bucket's name in the host name. Set AWS_S3_FORCE_PATH_STYLE=false, give AWS_ENDPOINT_URL a host name instead of an IP address, and use a bucket name without dots, underscores or capitals"
const encryptionRemedy =
  'Set AWS_SERVER_SIDE_ENCRYPTION (AES256 or aws:kms) and AWS_SSE_KMS_KEY_ID as the bucket requires, and allow kms:GenerateDataKey and kms:Decrypt on a KMS key'

/** The first pattern that matches the action, the error's code and HTTP status applies. */
// prettier-ignore
const remedies: readonly (readonly [RegExp, string])[] = [
  [/InvalidSetting/, 'Correct or remove the variable'],
  [/Credentials|AccessKey|Signature|Token/, 'Check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, the profile or the role'],
  [/INVALID_CHAR/, 'Remove the line break or other stray character from the credentials'],
  [/INVALID_URL|EPROTO/, 'Begin AWS_ENDPOINT_URL with the scheme that the store uses, http:// or https://'],
  [/ListBucket NoSuchKey/, "Remove the bucket's name from AWS_ENDPOINT_URL"],
  [/ENOTFOUND|ALTNAME/, "Check the host name in AWS_ENDPOINT_URL against the DNS and the store's certificate. Unless AWS_S3_FORCE_PATH_STYLE is true, the bucket's name may precede it"],
  [/ENOENT|EISDIR/, 'Check the files that the AWS_* variables name'],
  [/Skewed/, "Correct this machine's clock"],
  [/NoSuchBucket/, 'Create the bucket, or correct its name'],
  [/NoSuchKey/, 'Check the name'],
  [/ 409| 412/, 'Another writer has taken this name'],
  [/InvalidObjectState/, 'Restore the object from its archival storage class'],
  [/Quota|Full| 507/, 'Free space in the store, or raise its quota'],
  // A policy that demands encryption refuses an upload without giving that reason.
  [/PutObject (?:AccessDenied|.* 403)/, 'Allow this action in the policies of the user and the bucket. If they demand encryption, set AWS_SERVER_SIDE_ENCRYPTION (AES256 or aws:kms), and AWS_SSE_KMS_KEY_ID for a particular key'],
  [/AccessDenied| 403/, 'Allow this action in the policies of the user and the bucket'],
  [/CERT|UNABLE_TO_VERIFY/, "Check the store's certificate, and set AWS_CA_BUNDLE for a private CA"],
  [/ 429| 5\d\d/, 'Check the load and health of the store'],
  [/ 4\d\d/, 'Check AWS_ENDPOINT_URL and AWS_REGION. If the store refuses path-style addresses, set AWS_S3_FORCE_PATH_STYLE=false'],
  [/./, 'Check that the store is reachable, and AWS_ENDPOINT_URL and AWS_REGION'],
]

/** Whether the store demands `BUCKET.HOST/KEY` instead of `HOST/BUCKET/KEY`. Each store has its own code for that. */
export function refusesPathStyle(error: SdkError): boolean {
  const pattern =
    /SecondLevelDomain|InvalidPathAccess|path\W?style|virtual\W?(?:host(?:ed|ing)?\W?)?(?:style|domain)/i
  return isRefusal(error) && pattern.test(wordsOf(error))
}

function isRefusal({ $metadata }: SdkError): boolean {
  return ($metadata?.httpStatusCode ?? 0) >= 300
}

/** The error's code and message, without quoted names and resources, which the user has chosen. */
function wordsOf({ name, message }: SdkError): string {
  return `${name} ${message.replaceAll(/"[^"]*"|'[^']*'|\barn:\S+/g, '')}`
}

function remedyOf(summary: string, error: SdkError): string {
  if (refusesPathStyle(error)) return hostStyleRemedy
  if (isRefusal(error) && /encrypt|\bKMS/i.test(wordsOf(error))) return encryptionRemedy
  return remedies.find(([pattern]) => pattern.test(summary))![1]
}

/** It has no `cause`, because the SDK's error holds the signed request. */
export class BucketError extends Error {
  override readonly name = 'BucketError'
  /** S3's or the system's, such as `NoSuchKey` or `ECONNREFUSED`. */
  readonly code: string
  /** The HTTP status, if the store has answered. */
  readonly status: number | undefined

  /** @param action as an IAM policy names it, such as `PutObject` */
  constructor(action: string, error: SdkError) {
    const code = error.code ?? error.name
    const status = error.$metadata?.httpStatusCode
    const kind = (status ?? 0) < 300 ? code : `${code}, HTTP ${status}`
    const remedy = remedyOf(`${action} ${kind}`, error)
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
