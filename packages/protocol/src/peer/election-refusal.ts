/** Why input on an election port was rejected. It is a value, not an exception, so that no peer can crash the reader. */

export type ElectionRefusalCode =
  /** The notification is shorter than its oldest format. */
  | 'NOTIFICATION_SHORT'
  /** The sender's state is unknown. */
  | 'NOTIFICATION_STATE'
  /** The configuration is longer than the message, or its length is negative. */
  | 'NOTIFICATION_CONFIG_LENGTH'
  /** A number is not a safe integer, or an epoch is 2^21 or more. */
  | 'NOTIFICATION_LONG_RANGE'
  /** The length of a message is outside the range 1 to 524,288. */
  | 'ELECTION_FRAME_LENGTH'
  /** The protocol version in the handshake is unknown. */
  | 'HELLO_VERSION'
  /** The server id is not a safe integer. */
  | 'HELLO_SERVER_ID'
  /** The length of the addresses is outside the range 1 to 2048. */
  | 'HELLO_LENGTH'
  /** An address is not of the form host:port. */
  | 'HELLO_ADDRESS'

export interface ElectionRefusal {
  readonly code: ElectionRefusalCode
  /** What was found and what was expected. */
  readonly message: string
}

export function isElectionRefusal(value: object): value is ElectionRefusal {
  return 'code' in value
}
