/** The part of S3 that an S3Queue table reads: one bucket on the loopback interface, in which the object `N.csv` holds the number N. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

export interface Bucket extends AsyncDisposable {
  readonly url: string
}

export async function startBucket(objectCount: number): Promise<Bucket> {
  const contents = Array.from(
    { length: objectCount },
    (_, n) =>
      `<Contents><Key>${n}.csv</Key><Size>${String(n).length}</Size><ETag>"1"</ETag></Contents>`,
  )
  const listing = `<ListBucketResult><IsTruncated>false</IsTruncated>${contents.join('')}</ListBucketResult>`
  const server = createServer(({ url }, response) => {
    const body = /^\/bucket\/(\d+)\.csv/.exec(url!)?.[1] ?? listing
    response.writeHead(200, { 'content-length': body.length, etag: '"1"' }).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket`,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
}
