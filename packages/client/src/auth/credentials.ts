/** The credentials of a session. They are sent again on each of its connections. */
import { authPacket, bytesEqual, encode, OpCode } from '@quorate/protocol'
import { Call, type CallOptions, type PendingCalls } from '../calls/call.ts'
import type { Connection, Credential } from '../connection/connection.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import { headerOnly } from '../calls/operations.ts'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError, type ZooKeeperErrorCode } from '../zookeeper-error.ts'

/** The arguments of `addAuth`. */
export interface Claim {
  readonly scheme: string
  readonly auth: Uint8Array | null
}

export interface CredentialsOptions {
  readonly deadlines: Deadlines
  /** The maximum size of a request, in bytes. */
  readonly bytesMax: number
  readonly pending: PendingCalls
  /** Returns the cause to report when a call reaches its deadline, if one is known. See {@link Call.limit}. */
  readonly whyLate: () => unknown
}

export class Credentials {
  readonly #options: CredentialsOptions
  #claimed: readonly Credential[]

  constructor(options: CredentialsOptions, claimed: readonly Credential[]) {
    this.#options = options
    this.#claimed = claimed
  }

  /** The credentials that a server has accepted. A renewed session inherits them. */
  get accepted(): readonly Credential[] {
    return this.#claimed.filter(({ call }) => call.isSettled)
  }

  /**
   * Adds a credential.
   * @param claimed sends the credential or starts to connect. It may fail the call instead.
   */
  claim(
    claim: Claim,
    options: CallOptions,
    claimed: (credential: Credential) => void,
  ): Promise<void> {
    const { deadlines, bytesMax, pending, whyLate } = this.#options
    return new Promise<void>((resolve, reject) => {
      // Credentials are sent first on every connection, so one that cannot be sent, or that ends the connection, must never be kept.
      const packet = packetOf(claim, bytesMax)
      const operation = { ...headerOnly('auth', OpCode.auth), isWrite: false }
      const call = new Call(operation, () => resolve(), reject, pending)
      call.limit(deadlines, options, whyLate)
      const credential = { packet, call }
      claimed(credential)
      if (call.isSettled) return
      this.#claimed = [...this.#claimed, credential]
      // Drop a credential that was rejected or abandoned. If it was accepted, drop its earlier duplicate.
      call.onSettled((error) =>
        this.drop(error === undefined ? this.#predecessorOf(credential) : credential),
      )
    })
  }

  sendAll(connection: Connection): void {
    for (const credential of this.#claimed) connection.sendAuth(credential)
  }

  /** Removes a credential, so that it is not sent again. */
  drop(credential: Credential | undefined): void {
    this.#claimed = this.#claimed.filter((other) => other !== credential)
  }

  /** A duplicate that still awaits its reply must stay, or nothing would settle its call after a lost connection. */
  #predecessorOf(credential: Credential): Credential | undefined {
    return this.#claimed.find(
      (other) =>
        other !== credential && other.call.isSettled && bytesEqual(other.packet, credential.packet),
    )
  }

  /** Fails the `addAuth` calls that no server has answered. */
  fail(code: ZooKeeperErrorCode, cause: unknown): void {
    for (const { call } of this.#claimed) call.fail(code, cause)
  }
}

/** @throws ZooKeeperError BadArguments for an invalid scheme or credential; RequestTooLarge */
function packetOf({ scheme, auth }: Claim, bytesMax: number): Uint8Array {
  if (typeof scheme !== 'string' || scheme === '')
    throw refused(
      `the scheme must be a name such as 'digest', but is ${scheme === '' ? 'empty' : kindOf(scheme)}.`,
    )
  if (auth !== null && !(auth instanceof Uint8Array))
    throw refused(
      `the credential must be a string, a Uint8Array or null, but is ${kindOf(auth)}. Check for an unset environment variable.`,
    )
  const packet = encode(authPacket, { type: 0, scheme, auth })
  const length = packet.length + headerBytes
  if (length <= bytesMax) return packet
  const cause = new Error(`the request has ${length} bytes, and the limit is ${bytesMax}`)
  throw new ZooKeeperError('RequestTooLarge', { op: 'auth', cause })
}

function refused(why: string): ZooKeeperError {
  return new ZooKeeperError('BadArguments', {
    op: 'auth',
    message: `Invalid arguments for addAuth: ${why}`,
  })
}

/** The size of a request's xid and type. */
const headerBytes = 8
