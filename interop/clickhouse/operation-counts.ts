/** Counts the operations that clients send through its proxies, as `500`, `500 in 22` or `500 with watch in 22`. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { ReadRequest } from '../../packages/replica/src/requests/read-request.ts'
import { nextOperation } from '@quorate/tree/prepare/write-request'
import { WriteRequest } from '../../packages/tree/src/prepare/write-request.ts'
import { onFrames } from '../../harness/frames.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'

export class OperationCounts {
  readonly countsByName: Map<string, number> = new Map()

  proxy(port: number): Promise<TcpProxy> {
    return TcpProxy.start(port, {
      forward: (client, dial) => {
        client.pipe(dial()).pipe(client)
        let frameCount = 0
        onFrames(client, (body) => {
          if (frameCount++ > 0) this.#countRequest(new JuteReader(body.subarray(4)))
        })
      },
    })
  }

  #countRequest(reader: JuteReader): void {
    const outer = reader.readInt()
    this.#add(String(outer))
    if (outer !== OpCode.multi && outer !== OpCode.multiRead) return
    for (let type; (type = nextOperation(reader)) !== undefined;) {
      if (outer === OpCode.multi) new WriteRequest().readMultiOp(type, reader)
      const isWatched = outer === OpCode.multiRead && new ReadRequest().read(type, reader).isWatched
      this.#add(`${type}${isWatched ? ' with watch' : ''} in ${outer}`)
    }
  }

  #add(name: string): void {
    this.countsByName.set(name, (this.countsByName.get(name) ?? 0) + 1)
  }
}
