/**
 * A proxy that behaves like a server that is suspended (SIGSTOP) while its second client writes, and resumes when the third connects. The
 * second client's write is then applied, long after that client has gone.
 */
import { once } from 'node:events'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'

export function startStoppingServer(upstreamPort: number): Promise<TcpProxy> {
  let connectionCount = 0
  let resume: (() => Promise<void>) | undefined
  return TcpProxy.start(upstreamPort, {
    forward(client, dial) {
      const upstream = dial()
      upstream.on('data', (chunk) => client.write(chunk)).on('end', () => client.end())
      if (++connectionCount !== 2) {
        void Promise.resolve(resume?.()).then(() =>
          client.on('data', (chunk) => upstream.write(chunk)),
        )
        client.on('close', () => upstream.destroy())
        return
      }
      // The first chunk is the connect request.
      client.once('data', (request) => {
        upstream.write(request)
        client.once('data', (write) => {
          resume = async () => {
            upstream.write(write)
            await once(upstream, 'data')
          }
        })
      })
    },
  })
}
