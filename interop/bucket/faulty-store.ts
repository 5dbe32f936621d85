/** MinIO behind a proxy that records requests and injects faults. This process and its children use it until the test ends. */
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { createServer as createTlsServer, type ServerOptions } from 'node:https'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { after, type TestContext } from 'node:test'
import { collect } from '@quorate/backup/directory/object-store'
import { Minio, storeEnvironment } from '../../harness/minio.ts'
import { Bucket } from '../../packages/server/src/features/backup/bucket/bucket.ts'

export interface Exchange {
  /** The method and the URL. */
  readonly line: string
  readonly headers: IncomingMessage['headers']
  readonly body: Buffer
  readonly response: ServerResponse
  readonly forward: () => Promise<IncomingMessage>
  readonly pass: () => Promise<unknown>
}

type Fault = (exchange: Exchange) => unknown

export interface FaultyStore {
  readonly bucket: Bucket
  /** A prefix of this test's own. */
  readonly url: string
  readonly port: number
  readonly lines: string[]
  /** Applies to the next `count` requests whose line matches. Default: all. */
  readonly inject: (pattern: RegExp, fault: Fault, count?: number) => void
  readonly heal: () => void
  readonly names: (folder?: string) => Promise<string[]>
}

/** The store also accepts `BUCKET.store.test`, and encrypts with the KMS key `backups-key`. */
export const minio: Minio = await Minio.start({
  MINIO_DOMAIN: 'store.test',
  MINIO_KMS_SECRET_KEY: `backups-key:${randomBytes(32).toString('base64')}`,
})
after(() => minio[Symbol.asyncDispose]())

export function refuse(status: number, code: string, headers = {}): Fault {
  const text = `<Error><Code>${code}</Code><Message>Refused.</Message></Error>`
  return ({ response }) => response.writeHead(status, headers).end(text)
}

export const hang: Fault = () => {}
export const loseReply: Fault = async ({ forward, response }) => {
  await buffer(await forward())
  response.destroy()
}

export async function faultyStore(t: TestContext, tls?: ServerOptions): Promise<FaultyStore> {
  const lines: string[] = []
  const faults: { pattern: RegExp; fault: Fault; count: number }[] = []
  const serve = async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method, url: path, headers } = incoming
    const line = `${method} ${path}`
    const body = await buffer(incoming)
    const forward = (): Promise<IncomingMessage> =>
      new Promise((resolve, reject) => {
        const target = { host: '127.0.0.1', port: minio.port, method, path, headers }
        request(target, resolve).on('error', reject).end(body)
      })
    const pass = () =>
      forward().then((it) => it.pipe(response.writeHead(it.statusCode!, it.headers)))
    lines.push(line)
    const found = faults.find((each) => each.pattern.test(line) && each.count-- > 0)
    await (found?.fault ?? pass)({ line, headers, body, response, forward, pass })
  }
  const proxy = (tls ? createTlsServer(tls) : createServer()).listen(0, '127.0.0.1')
  proxy.on('request', (incoming: IncomingMessage, response: ServerResponse) => {
    serve(incoming, response).catch(() => response.destroy())
  })
  await once(proxy, 'listening')
  t.after(() => proxy.close().closeAllConnections())
  const { port } = proxy.address() as AddressInfo
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name]
  Object.assign(process.env, storeEnvironment(port))
  const bucket = new Bucket()
  const url = `${minio.url}/${randomUUID()}/é +&%20/prod`
  return {
    bucket,
    url,
    port,
    lines,
    inject: (pattern, fault, count = Infinity) => void faults.push({ pattern, fault, count }),
    heal: () => void faults.splice(0),
    names: async (folder = url) =>
      (await collect(bucket.list(folder, { isRecursive: true }))).map(({ name }) => name),
  }
}
