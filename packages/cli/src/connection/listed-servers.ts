/** The connect string of a command that contacts individual servers instead of opening a client session. */
import { type ConnectString, parseConnectString } from '@quorate/client'

/** @throws Error if the connect string is invalid, or names SRV records instead of servers */
export function parseListedServers(text: string): ConnectString {
  const parsed = parseConnectString(text)
  if (parsed.srvName !== undefined) throw srvRefusal(text)
  return parsed
}

export function srvRefusal(text: string): Error {
  return new Error(
    `This command contacts individual servers, so it cannot use ${text}. Pass their addresses, as in --server zk1:2181.`,
  )
}
