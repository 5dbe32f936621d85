import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type { ClientPortHandler } from '../../../src/network/client-port/client-port.ts'

/** Takes connections, and serves nobody. */
export const silentHandler: ClientPortHandler<ClientConnection> = {
  connected: () => undefined,
  enterWithInput() {},
  drained() {},
  disconnected() {},
  hasSession: () => false,
  answer: () => '',
  report() {},
}
