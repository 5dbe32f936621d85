/** Node's world for one client, whose connections go to the server that the test chooses. It records the client's requests and input. */
import type { Link, LinkListener, Tracer, World } from '@quorate/client'
import { nodeWorld } from '@quorate/client/node/node-world'

export class SteeredWorld implements World {
  readonly clock = nodeWorld.clock
  readonly random = nodeWorld.random
  readonly transport = {
    dial: (_: unknown, listener: LinkListener): Link => this.#dial(listener),
  }
  readonly tracer: Tracer = {
    isActive: true,
    callStarted: ({ op }) => {
      this.ops.push(op)
      return () => {}
    },
    connectionChanged() {},
    stateChanged() {},
  }
  /** The calls and the input since the latest `connectTo`. */
  ops: string[] = []
  receivedBytes = 0
  #port = Promise.withResolvers<number>()
  #drop = (): void => {}

  /** Breaks the connection. The next one waits for `connectTo`. */
  disconnect(): void {
    this.#port = Promise.withResolvers()
    this.#drop()
  }

  connectTo({ port }: { readonly port: number }): void {
    this.ops = []
    this.receivedBytes = 0
    this.#port.resolve(port)
  }

  #dial(listener: LinkListener): Link {
    let link: Link | undefined
    let isClosed = false
    const close = (): void => {
      isClosed = true
      link?.close()
    }
    const received = (bytes: Uint8Array): void => {
      this.receivedBytes += bytes.length
      listener.received(bytes)
    }
    this.#drop = () => {
      close()
      listener.closed(new Error('broken by the test'))
    }
    const dial = async (): Promise<void> => {
      const address = { host: '127.0.0.1', port: await this.#port.promise }
      if (!isClosed) link = nodeWorld.transport.dial(address, { ...listener, received })
    }
    void dial()
    return { send: (bytes) => link?.send(bytes), close }
  }
}
