/** The variables for what AWS's SDK takes only as options in code. An empty variable counts as unset. */
import type { PutObjectRequest } from '@aws-sdk/client-s3'
import { BucketError } from './bucket-error.ts'

export type Encryption = Pick<PutObjectRequest, 'ServerSideEncryption' | 'SSEKMSKeyId'>

const encryptionMethods = ['AES256', 'aws:kms', 'aws:kms:dsse'] as const

/** Whether the bucket's name goes into the path instead of the host name. Undefined unless the operator has chosen. */
export function pathStyleSetting(): boolean | undefined {
  const value = read('AWS_S3_FORCE_PATH_STYLE')?.toLowerCase()
  if (value === undefined) return undefined
  if (value === 'true' || value === 'false') return value === 'true'
  const message = `AWS_S3_FORCE_PATH_STYLE is ${JSON.stringify(value)}, not true or false`
  throw Object.assign(new Error(message), { code: 'InvalidSetting' })
}

/** The fields of each request that creates an object. Reads and the parts of an upload must not have them. @throws BucketError */
export function encryptionSetting(): Encryption {
  const keyId = read('AWS_SSE_KMS_KEY_ID')
  const name = read('AWS_SERVER_SIDE_ENCRYPTION') ?? (keyId && 'aws:kms')
  if (name === undefined) return {}
  const method = encryptionMethods.find((each) => each.toLowerCase() === name.toLowerCase())
  if (method === undefined)
    throw invalid(
      `AWS_SERVER_SIDE_ENCRYPTION is ${JSON.stringify(name)}, not AES256, aws:kms or aws:kms:dsse`,
    )
  if (keyId === undefined) return { ServerSideEncryption: method }
  if (method === 'AES256')
    throw invalid('AWS_SSE_KMS_KEY_ID is set, but AWS_SERVER_SIDE_ENCRYPTION=AES256 takes no key')
  if (/[^!-~]/.test(keyId)) throw invalid('AWS_SSE_KMS_KEY_ID has a space or a stray character')
  return { ServerSideEncryption: method, SSEKMSKeyId: keyId }
}

function read(name: string): string | undefined {
  return process.env[name]?.trim() || undefined
}

function invalid(message: string): BucketError {
  return new BucketError('PutObject', { name: 'InvalidSetting', message })
}
