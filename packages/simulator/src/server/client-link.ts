import type { ClientLink } from '@quorate/replica/driver-port'
import type { Endpoint } from '../network/endpoint.ts'
import { addressOf } from '../workload/guarded.ts'
import { EndpointLink } from './endpoint-link.ts'

/** A client's connection, as the replica sees it. */
export class SimulatedClientLink extends EndpointLink implements ClientLink {
  readonly remoteAddress: string
  readonly remotePort: number

  constructor(endpoint: Endpoint) {
    super(endpoint)
    this.remoteAddress = addressOf(endpoint.peer?.host.name ?? '')
    this.remotePort = endpoint.connection
  }

  writeShared(bytes: Uint8Array): void {
    this.write(bytes, 0, bytes.length)
  }
}
