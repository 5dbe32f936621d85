/** The SASL mechanism DIGEST-MD5 for the client port. */
import { DigestMd5Responder } from '@quorate/protocol/sasl/digest-md5'
import type { SaslMechanism } from './sasl.ts'

/** The credentials and cryptographic functions for {@link digestMd5}. */
export interface DigestMd5Options {
  readonly username: string
  readonly password: string
  /** Returns the 16-byte MD5 hash of `bytes`. */
  readonly md5: (bytes: Uint8Array) => Uint8Array
  /** Returns a new unpredictable string on each call. The string must not contain quotes or backslashes. */
  readonly nonce: () => string
}

/** Every ZooKeeper server has this name in the exchange, whatever its host name. */
const digestUri = 'zookeeper/zk-sasl-md5'

/**
 * The SASL mechanism DIGEST-MD5 (RFC 2831). The client and the server each prove that they know the password without sending it. The
 * mechanism does not encrypt the connection, and an eavesdropper can try passwords offline, so use it over TLS.
 */
export function digestMd5(options: DigestMd5Options): SaslMechanism {
  return () => new DigestMd5Responder({ ...options, digestUri })
}
