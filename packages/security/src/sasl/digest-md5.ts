/**
 * DIGEST-MD5 (RFC 2831): the server's side, and the client's side for a server that logs in to its peers. On the server's side:
 *
 * 1. Each exchange has a new nonce and accepts one response, so a recorded response cannot be replayed.
 * 2. An unknown user takes the same steps as a wrong password, so a client cannot find out which users exist.
 */
import { createHash, randomBytes } from 'node:crypto'
import { secretTextsEqual } from '@quorate/protocol/platform/secrets-equal'
import {
  digestMd5NonceCount,
  digestMd5Proofs,
  DigestMd5Responder,
  parseDigestMd5Directives,
  quoteDigestMd5Value,
} from '@quorate/protocol/sasl/digest-md5'
import type { SaslClient, SaslServer, SaslStep } from '@quorate/protocol/sasl/sasl-mechanism'
import { digestCredentialsOf } from './digest-users.ts'
import type { JaasSection } from './jaas.ts'

/** The limit of the RFC. */
const responseBytesMax = 4_096

/** The name of a service in a DIGEST-MD5 exchange. Kerberos uses the service's principal instead. */
export interface SaslService {
  /** `zookeeper` or `zookeeper-quorum` */
  readonly protocol: string
  /** `zk-sasl-md5` or `zk-quorum-sasl-md5` */
  readonly serverName: string
}

type KeysOf = Parameters<SaslServer['evaluate']>[1]

export function md5(bytes: Uint8Array): Uint8Array {
  return createHash('md5').update(bytes).digest()
}

export function newNonce(): string {
  return randomBytes(30).toString('base64')
}

export class DigestMd5Server implements SaslServer {
  readonly #passwords: ReadonlyMap<string, string>
  readonly #service: SaslService
  readonly #nonce: string
  #state: 'new' | 'challenged' | 'ended' = 'new'

  /** @param passwords by user name */
  constructor(
    passwords: ReadonlyMap<string, string>,
    service: SaslService,
    nonce: string = newNonce(),
  ) {
    this.#passwords = passwords
    this.#service = service
    this.#nonce = nonce
  }

  evaluate(token: Uint8Array, keysOf?: KeysOf): SaslStep {
    const state = this.#state
    this.#state = 'ended'
    if (state === 'ended') throw new Error('the DIGEST-MD5 exchange has already ended')
    if (state === 'challenged') return this.#verify(directivesOf(token), keysOf)
    if (token.length > 0)
      throw new Error(
        'the first token is not empty. This server uses DIGEST-MD5, and the client may be using Kerberos',
      )
    this.#state = 'challenged'
    const realm = quoteDigestMd5Value(this.#service.serverName)
    // Java omits qop, whose default is auth. Some clients need it.
    const challenge = `realm=${realm},nonce="${this.#nonce}",qop="auth",charset=utf-8,algorithm=md5-sess`
    return { isComplete: false, token: Buffer.from(challenge) }
  }

  #verify(directives: ReadonlyMap<string, string>, keysOf: KeysOf): SaslStep {
    const required = (name: string): string => {
      const value = directives.get(name)
      if (value === undefined) throw new Error(`the DIGEST-MD5 response has no ${name}`)
      return value
    }
    const { protocol, serverName: realm } = this.#service
    const nonce = this.#nonce
    if (required('nonce') !== nonce || required('nc') !== digestMd5NonceCount)
      throw new Error('the response belongs to another exchange and may have been replayed')
    const digestUri = required('digest-uri')
    if (digestUri.toLowerCase() !== `${protocol}/${realm}` || required('realm') !== realm)
      throw new Error(`the response is not for the service ${protocol}/${realm}`)
    if ((directives.get('qop') ?? 'auth') !== 'auth')
      throw new Error('the client asks for a quality of protection other than "auth"')
    const username = required('username')
    const authorizationId = directives.get('authzid')
    if ((authorizationId ?? username) !== username)
      throw new Error('the client asks to act as another user')
    const cnonce = required('cnonce')
    const keys = keysOf?.(username)?.map((key) => Buffer.from(key, 'hex'))
    const known = keys === undefined ? this.#passwords.get(username) : undefined
    const password = known ?? nonce
    const inputs = { username, password, realm, nonce, cnonce, digestUri, authorizationId, md5 }
    const hasKeys = keys !== undefined && keys.length > 0
    const proofs = (hasKeys ? keys : [undefined]).map((key) => digestMd5Proofs({ ...inputs, key }))
    const keyIndex = proofs.findIndex(({ response }) =>
      secretTextsEqual(required('response'), response),
    )
    // An unknown name is not logged, because it may be a password that was typed in the wrong place.
    if (keyIndex < 0 || (known === undefined && !hasKeys))
      throw new Error('the user name or the password is wrong')
    const isOutdated = (): boolean => this.#passwords.get(username) !== known
    const token = Buffer.from(`rspauth=${proofs[keyIndex]!.rspauth}`)
    return {
      isComplete: true,
      token,
      authorizationId: username,
      ...(hasKeys ? { keyIndex } : { isOutdated }),
    }
  }
}

function directivesOf(token: Uint8Array): ReadonlyMap<string, string> {
  if (token.length > responseBytesMax)
    throw new Error(`the DIGEST-MD5 response is longer than ${responseBytesMax} bytes`)
  const parse = (encoding: 'latin1' | 'utf8'): ReadonlyMap<string, string> => {
    const list = parseDigestMd5Directives(Buffer.from(token).toString(encoding))
    const directives = new Map(list)
    if (directives.size !== list?.length) throw new Error('the DIGEST-MD5 response is malformed')
    return directives
  }
  const directives = parse('utf8')
  return directives.has('charset') ? directives : parse('latin1')
}

/**
 * @returns a function that starts one exchange with the section's `username` and `password`
 * @throws ConfigError if the section lacks them
 */
export function digestMd5Client(section: JaasSection, service: SaslService): () => SaslClient {
  const digestUri = `${service.protocol}/${service.serverName}`
  const options = { ...digestCredentialsOf(section), digestUri, md5, nonce: newNonce }
  return () => new DigestMd5Client(new DigestMd5Responder(options))
}

class DigestMd5Client implements SaslClient {
  isComplete = false
  readonly #responder: DigestMd5Responder
  #hasStarted = false

  constructor(responder: DigestMd5Responder) {
    this.#responder = responder
  }

  evaluate(challenge: Uint8Array): Uint8Array | null {
    const isInitial = !this.#hasStarted && challenge.length === 0
    this.#hasStarted = true
    if (isInitial) return challenge
    const response = this.#responder.answer(challenge)
    this.isComplete = response === undefined
    return response ?? null
  }
}
