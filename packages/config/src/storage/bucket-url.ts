/** `s3://bucket/prefix`. As in the AWS CLI, the prefix is literal text, without percent-encoding. */

export const bucketUrlRule =
  'Write s3://BUCKET/PREFIX, without credentials, a port, a query, or an empty, "." or ".." segment. Credentials and the endpoint come from the AWS_* environment variables.'

/** Whether the text is meant as a place in a bucket. It may still be invalid. */
export function isBucketUrl(text: string): boolean {
  return /^s3:\/\//i.test(text)
}

/** @returns the URL without a trailing slash, or undefined if it is invalid. Never show an invalid URL, which may have a password. */
export function parseBucketUrl(text: string): string | undefined {
  const path = /^s3:\/\/(\w[\w.-]*(?:\/[^/?\p{Cc}]+)*)\/*$/iu.exec(text)?.[1]
  return path === undefined || /\/\.\.?(?:\/|$)/.test(path) ? undefined : `s3://${path}`
}
