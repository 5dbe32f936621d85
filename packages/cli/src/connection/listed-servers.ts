/** The connect string of a command that contacts individual servers instead of opening a client session. */
import { nodeWorld } from '@quorate/client/node/node-world'
import {
  type ConnectString,
  parseConnectString,
  chrootWarning,
} from '@quorate/client/connection/connect-string'

/** @throws Error if the connect string is invalid, or names SRV records instead of servers */
export function parseListedServers(text: string): ConnectString {
  const parsed = parseConnectString(text)
  if (parsed.srvName !== undefined) throw srvRefusal(text)
  warnOfMisplacedChroot(text)
  return parsed
}

/** Gives the warning that a client gives for this connect string. */
export function warnOfMisplacedChroot(text: string): void {
  const warning = chrootWarning(text)
  if (warning !== undefined) nodeWorld.warn?.(warning)
}

export function srvRefusal(text: string): Error {
  return new Error(
    `This command contacts individual servers, so it cannot use ${text}. Pass their addresses, as in --server zk1:2181.`,
  )
}
