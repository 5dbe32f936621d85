/** The in-process superuser client through which features change the ensemble. Import it only from code that is loaded on demand. */
import type { Transport } from '@quorate/client'
import { ZooKeeper } from '@quorate/client/core'
import { realTimeWorld } from '@quorate/client/node/node-world'
import type { ClientPort, ServedConnection } from '../network/client-port/client-port.ts'

/** A call fails after this long, for example while there is no leader. */
const deadlineMs = 10_000

/** The client connects on its first call, and the caller closes it. */
export function agentClient(port: Pick<ClientPort<ServedConnection>, 'openConnection'>): ZooKeeper {
  const transport: Transport = {
    dial: (_server, listener) =>
      port.openConnection({ address: '127.0.0.1', isAgent: true }, listener),
  }
  const { clock, random } = realTimeWorld
  return new ZooKeeper('in-process', { deadlineMs, onExpired: 'end' }, { transport, clock, random })
}
