/** The `sasl` option of the client for Node.js. */
import { createHash, randomBytes } from 'node:crypto'
import { digestMd5 } from '../auth/digest-md5.ts'
import type { AsyncSaslMechanism, SaslExchange, SaslMechanism } from '../auth/sasl.ts'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import { kerberos, type KerberosOptions } from './kerberos.ts'

/** A user name and password from the servers' JAAS configuration, for the DIGEST-MD5 mechanism. */
export interface SaslCredentials {
  readonly username: string
  readonly password: string
}

/** Like {@link SaslCredentials}, with a function that returns the current password. The client calls it once per connection. */
export interface RotatingSaslCredentials {
  readonly username: string
  readonly password: () => string | PromiseLike<string>
}

/** Credentials for DIGEST-MD5, the settings of a Kerberos login, or a mechanism. */
export type SaslOption =
  | SaslCredentials
  | RotatingSaslCredentials
  | { readonly kerberos: KerberosOptions }
  | SaslMechanism
  | AsyncSaslMechanism

/**
 * Converts the `sasl` option to the mechanism that the platform-independent client takes.
 * @throws ZooKeeperError `BadArguments` if the option is invalid
 */
export function saslMechanism(sasl: SaslOption): SaslMechanism | AsyncSaslMechanism {
  if (typeof sasl === 'function') return sasl
  if (typeof sasl === 'object' && sasl !== null && 'kerberos' in sasl)
    return kerberos(sasl.kerberos)
  const username = checkedText('username', sasl?.username)
  const { password } = sasl
  if (typeof password !== 'function') return passwordMechanism(username, password)
  return () => {
    let exchange: SaslExchange
    return {
      isAsync: true,
      usesPassword: true,
      async start() {
        exchange = passwordMechanism(username, await password())()
        return new Uint8Array(0)
      },
      answer: (challenge: Uint8Array) => exchange.answer(challenge),
    }
  }
}

function checkedText(name: keyof SaslCredentials, value: unknown): string {
  if (typeof value === 'string') return value
  throw new ZooKeeperError('BadArguments', {
    message: `The option sasl.${name} must be a string, but is ${kindOf(value)}. Check for an unset environment variable.`,
  })
}

function passwordMechanism(username: string, password: unknown): SaslMechanism {
  return digestMd5({
    username,
    password: checkedText('password', password),
    md5: (bytes) => new Uint8Array(createHash('md5').update(bytes).digest()),
    nonce: () => randomBytes(24).toString('hex'),
  })
}
