/**
 * The few sessions that a server still creates while its memory is full. An administrator can authenticate only after the handshake, so
 * the reserve is open to every client, but no single address can use it up.
 */
import type { ClientConnection } from '../connection/client-connection.ts'
import { isExempt } from './new-load.ts'

const sessionsMax = 64
const sessionsPerAddressMax = 8
const localAddresses = new Set(['127.0.0.1', '::1', '0:0:0:0:0:0:0:1'])

export class SessionReserve {
  #holders: ClientConnection[] = []

  /** @returns whether the connection may create a session */
  take(connection: ClientConnection): boolean {
    const { remoteAddress, remotePort } = connection.link
    // Only the admin server's connections have no port, and it limits them itself.
    if (remotePort === 0 || isExempt(connection)) return true
    const holders = (this.#holders = this.#holders.filter(({ isClosed }) => !isClosed))
    const ownCount = holders.filter(({ link }) => link.remoteAddress === remoteAddress).length
    if (ownCount >= sessionsPerAddressMax) return false
    if (holders.length >= sessionsMax && !localAddresses.has(remoteAddress)) return false
    holders.push(connection)
    return true
  }

  /** The memory is no longer full. */
  clear(): void {
    this.#holders.length = 0
  }
}
