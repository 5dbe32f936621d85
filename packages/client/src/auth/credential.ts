/** One credential of `addAuth`: a fixed secret, or a function that supplies the secret for each connection. */
import { authPacket } from '@quorate/protocol/client/client-records'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Call } from '../calls/call.ts'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

type Secret = string | Uint8Array | null

/** The secret for `addAuth`, or a function that returns the current one. The client calls the function once per connection. */
export type AuthSource = Secret | (() => Secret | PromiseLike<Secret>)

/** The arguments of `addAuth`. */
export interface Claim {
  readonly scheme: string
  readonly auth: AuthSource
}

export interface SecretListener {
  /** Whether the result is still needed. A late result must not replace a newer one. */
  isWaiting(): boolean
  loaded(): void
  failed(error: ZooKeeperError): void
}

export class Credential {
  /** The `addAuth` call. The first reply settles it. */
  readonly call: Call
  /** Whether the latest attempt to log in with it has failed. */
  hasFailed = false
  readonly #claim: Claim
  readonly #bytesMax: number
  #packet: Uint8Array | undefined
  #owner: string | undefined

  /** @param bytesMax the maximum size of a request */
  constructor(claim: Claim, call: Call, bytesMax: number) {
    this.call = call
    this.#claim = claim
    this.#bytesMax = bytesMax
  }

  /** The AuthPacket with the latest secret. Undefined until the first {@link load} has succeeded. */
  get packet(): Uint8Array | undefined {
    return this.#packet
  }

  /** Whether both have the same scheme and, for `digest`, the same user. */
  hasOwnerOf(other: Credential): boolean {
    return this.#owner === other.#owner
  }

  /** Whether sending `other` as well would add nothing, now or after a change of the secret. */
  covers(other: Credential): boolean {
    if (typeof other.#claim.auth === 'function' && typeof this.#claim.auth !== 'function')
      return false
    return bytesEqual(this.#packet!, other.#packet!)
  }

  /** Updates {@link packet}. The listener is called at once, unless a function returns a promise. */
  load(listener: SecretListener): void {
    const { auth } = this.#claim
    if (typeof auth !== 'function')
      return this.#packet === undefined ? this.#take(auth, listener) : listener.loaded()
    const threw = (cause: unknown): void => {
      if (listener.isWaiting()) listener.failed(sourceFailure(cause))
    }
    let result: ReturnType<typeof auth>
    try {
      result = auth()
    } catch (cause) {
      return threw(cause)
    }
    if (typeof result === 'object' && result !== null && 'then' in result)
      Promise.resolve(result).then((secret) => this.#take(secret, listener), threw)
    else this.#take(result, listener)
  }

  #take(secret: Secret, listener: SecretListener): void {
    if (!listener.isWaiting()) return
    const { scheme } = this.#claim
    const auth = typeof secret === 'string' ? utf8Encode(secret) : secret
    const packet = packetOf(scheme, auth, this.#bytesMax)
    if (packet instanceof ZooKeeperError) return listener.failed(packet)
    this.#packet = packet
    const user = scheme === 'digest' ? auth?.subarray(0, auth.indexOf(colon) + 1) : undefined
    this.#owner = `${scheme} ${user?.join() ?? ''}`
    listener.loaded()
  }
}

/** The error for a function that has not returned its secret in time. */
export function sourceTimeout(op: 'auth' | 'sasl'): ZooKeeperError {
  const message =
    'The credentials were not available in time. Check the function or the service that supplies them.'
  return new ZooKeeperError('AuthFailed', { op, message })
}

function sourceFailure(cause: unknown): ZooKeeperError {
  const reason = cause instanceof Error ? cause.message : `it threw ${kindOf(cause)}`
  const message = `The function that supplies the credentials failed: ${reason.replace(/\.$/, '')}.`
  return new ZooKeeperError('AuthFailed', { op: 'auth', message, cause })
}

/** @returns the packet, or BadArguments for an invalid scheme or credential, or RequestTooLarge */
function packetOf(
  scheme: string,
  auth: Uint8Array | null,
  bytesMax: number,
): Uint8Array | ZooKeeperError {
  if (typeof scheme !== 'string' || scheme === '')
    return refused(
      `the scheme must be a name such as 'digest', but is ${scheme === '' ? 'empty' : kindOf(scheme)}.`,
    )
  if (auth !== null && !(auth instanceof Uint8Array))
    return refused(
      `the credential must be a string, a Uint8Array or null, but is ${kindOf(auth)}. Check for an unset environment variable.`,
    )
  const packet = encode(authPacket, { type: 0, scheme, auth })
  const length = packet.length + headerBytes
  if (length <= bytesMax) return packet
  const cause = new Error(`the request has ${length} bytes, and the limit is ${bytesMax}`)
  return new ZooKeeperError('RequestTooLarge', { op: 'auth', cause })
}

function refused(why: string): ZooKeeperError {
  return new ZooKeeperError('BadArguments', {
    op: 'auth',
    message: `Invalid arguments for addAuth: ${why}`,
  })
}

/** The size of a request's xid and type. */
const headerBytes = 8
const colon = 0x3a
