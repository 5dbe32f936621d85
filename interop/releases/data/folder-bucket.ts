/** Serves a folder on loopback as the S3 bucket `bucket`, which a client can list and read. */
import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { join, relative } from 'node:path'
import type { Variables } from '../built-command.ts'
import { filesIn } from './fixtures.ts'

/** With these variables, the S3 client contacts nothing but that port. */
export function bucketVariables(port: number): Variables {
  return {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: 'fixture',
    AWS_SECRET_ACCESS_KEY: 'fixture-secret',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  }
}

export async function serveBucket(folder: string, port: number): Promise<Server> {
  const keys = filesIn(folder, /./)
    .map((file) => relative(folder, file))
    .toSorted()
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://127.0.0.1')
    const key = decodeURIComponent(pathname).replace(/^\/bucket\/?/, '')
    const send = (status: number, body: string | Buffer): void => {
      response.writeHead(status, { 'content-length': Buffer.byteLength(body), connection: 'close' })
      response.end(body)
    }
    if (key === '') send(200, listing(folder, keys, searchParams))
    else if (keys.includes(key)) send(200, readFileSync(join(folder, key)))
    else send(404, '<Error><Code>NoSuchKey</Code></Error>')
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}

/** The reply to `ListObjectsV2`. */
function listing(folder: string, keys: readonly string[], query: URLSearchParams): string {
  const prefix = query.get('prefix') ?? ''
  const entries = keys
    .filter((key) => key.startsWith(prefix))
    .map((key) => {
      const slash = query.get('delimiter') === '/' ? key.indexOf('/', prefix.length) : -1
      if (slash >= 0)
        return `<CommonPrefixes><Prefix>${key.slice(0, slash + 1)}</Prefix></CommonPrefixes>`
      const { size, mtime } = statSync(join(folder, key))
      return `<Contents><Key>${key}</Key><Size>${size}</Size><LastModified>${mtime.toISOString()}</LastModified></Contents>`
    })
  return `<ListBucketResult><IsTruncated>false</IsTruncated>${[...new Set(entries)].join('')}</ListBucketResult>`
}
