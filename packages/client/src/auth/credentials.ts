/** The identities that a session claims, on each of its connections anew. */
import { authPacket, bytesEqual, encode, OpCode } from '@quorate/protocol'
import { Call, type CallOptions, type PendingCalls } from '../calls/call.ts'
import type { Connection, Credential } from '../connection/connection.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import { headerOnly } from '../calls/operations.ts'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError, type ZooKeeperErrorCode } from '../zookeeper-error.ts'

/** What an identity is claimed with. */
export interface Claim {
  readonly scheme: string
  readonly auth: Uint8Array | null
}

export interface CredentialsParts {
  readonly deadlines: Deadlines
  /** The longest request that a server is sent. */
  readonly bytesMax: number
  readonly pending: PendingCalls
  /** See {@link Call.limit}. */
  readonly whyLate: () => unknown
}

export class Credentials {
  readonly #parts: CredentialsParts
  #claimed: readonly Credential[]

  constructor(parts: CredentialsParts, claimed: readonly Credential[]) {
    this.#parts = parts
    this.#claimed = claimed
  }

  /** Those that a server has answered for, for the session after this one. */
  get accepted(): readonly Credential[] {
    return this.#claimed.filter(({ call }) => call.isSettled)
  }

  /**
   * Claims one more.
   * @param claimed gets it, to send it or to find somebody to send it to; may refuse the call instead
   */
  claim(
    claim: Claim,
    options: CallOptions,
    claimed: (credential: Credential) => void,
  ): Promise<void> {
    const { deadlines, bytesMax, pending, whyLate } = this.#parts
    return new Promise<void>((resolve, reject) => {
      // It goes ahead of everything on each connection: what can't be sent, or ends the connection, must never be kept.
      const packet = packetOf(claim, bytesMax)
      const operation = { ...headerOnly('auth', OpCode.auth), isWrite: false }
      const call = new Call(operation, () => resolve(), reject, pending)
      call.limit(deadlines, options, whyLate)
      const credential = { packet, call }
      claimed(credential)
      if (call.isSettled) return
      this.#claimed = [...this.#claimed, credential]
      // What was refused, or given up, is not claimed later, and what is claimed again not twice.
      call.onSettled((error) =>
        this.drop(error === undefined ? this.#predecessorOf(credential) : credential),
      )
    })
  }

  sendAll(connection: Connection): void {
    for (const credential of this.#claimed) connection.sendAuth(credential)
  }

  /** A server has refused it: it is claimed no more. */
  drop(credential: Credential | undefined): void {
    this.#claimed = this.#claimed.filter((other) => other !== credential)
  }

  #predecessorOf(credential: Credential): Credential | undefined {
    return this.#claimed.find(
      (other) => other !== credential && bytesEqual(other.packet, credential.packet),
    )
  }

  /** Settles those that no server has answered for. */
  fail(code: ZooKeeperErrorCode, cause: unknown): void {
    for (const { call } of this.#claimed) call.fail(code, cause)
  }
}

/** @throws ZooKeeperError BadArguments for what is no claim; RequestTooLarge */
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

/** Xid and type of a request. */
const headerBytes = 8
