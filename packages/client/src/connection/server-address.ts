/** The address of a server. */

/** A server's host and port. The host name is resolved on every connection attempt, so the server's IP address may change. */
export interface ServerAddress {
  readonly host: string
  readonly port: number
}
