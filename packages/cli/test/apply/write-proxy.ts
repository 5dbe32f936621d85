/** A TCP proxy that intervenes between a command's plan and its first write. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { OpCode } from '@quorate/protocol/client/op-code'

type Intervention = (() => Promise<unknown>) | 'lose the request' | 'lose the reply'

const writeCodes: ReadonlySet<number> = new Set([OpCode.multi, OpCode.create2, OpCode.setData])
/** A frame's length, xid and op code, which the first operation of a multi follows. */
const headerBytes = 12

export class WriteProxy {
  address = ''
  /** The number of write requests that have reached the server. */
  writeCount = 0
  readonly #sockets = new Set<Socket>()
  readonly #listener = createServer((client) => void this.#serve(client).catch(() => {}))
  readonly #target: URL
  #next: Intervention | undefined

  private constructor(target: string) {
    this.#target = new URL(`tcp://${target}`)
  }

  static async start(target: string): Promise<WriteProxy> {
    const proxy = new WriteProxy(target)
    await once(proxy.#listener.listen(0, '127.0.0.1'), 'listening')
    proxy.address = `127.0.0.1:${(proxy.#listener.address() as AddressInfo).port}`
    return proxy
  }

  beforeNext(intervention: Intervention): void {
    this.#next = intervention
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await this.#listener[Symbol.asyncDispose]()
  }

  async #serve(client: Socket): Promise<void> {
    const server = connect(Number(this.#target.port), this.#target.hostname)
    const close = (): void => void [client.destroy(), server.destroy()]
    for (const socket of [client, server])
      this.#sockets.add(socket.setNoDelay().on('error', close).on('close', close))
    server.pipe(client)
    let bytes = Buffer.alloc(0)
    for await (const chunk of client as AsyncIterable<Buffer>) {
      bytes = Buffer.concat([bytes, chunk])
      while (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0)) {
        const frame = bytes.subarray(0, 4 + bytes.readInt32BE(0))
        bytes = bytes.subarray(frame.length)
        if (isWrite(frame)) {
          const next = this.#next
          this.#next = undefined
          if (next === 'lose the request') return close()
          if (next === 'lose the reply') server.unpipe(client).once('data', close).resume()
          else await next?.()
          this.writeCount++
        }
        server.write(frame)
      }
    }
  }
}

/** A multi that starts with a plain check only probes the server. */
function isWrite(frame: Buffer): boolean {
  const code = frame.readInt32BE(8)
  if (frame.readInt32BE(4) <= 0 || !writeCodes.has(code)) return false
  return code !== OpCode.multi || frame.readInt32BE(headerBytes) !== OpCode.check
}
