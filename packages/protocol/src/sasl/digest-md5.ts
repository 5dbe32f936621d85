/** The parts of the SASL mechanism DIGEST-MD5 (RFC 2831) that clients and servers share. Only the quality of protection `auth` is supported. */
import { concatBytes } from '../jute/bytes.ts'
import { secretTextsEqual } from '../platform/secrets-equal.ts'
import { utf8Decode, utf8Encode } from '../platform/utf8.ts'

/** The inputs of the two hashes that prove knowledge of the password. */
export interface DigestMd5Inputs {
  readonly username: string
  readonly password: string
  /** The hash of the name, realm and password. It replaces the password. */
  readonly key?: Uint8Array | undefined
  readonly realm: string
  readonly nonce: string
  readonly cnonce: string
  /** `protocol/serverName` */
  readonly digestUri: string
  readonly authorizationId?: string | undefined
  /** Returns the 16-byte MD5 hash of `bytes`. */
  readonly md5: (bytes: Uint8Array) => Uint8Array
}

/** The value of `nc`. Subsequent authentication, which would count higher, is not supported. */
export const digestMd5NonceCount = '00000001'

/** Returns the client's proof (`response`) and the server's (`rspauth`), in hexadecimal digits. */
export function digestMd5Proofs(inputs: DigestMd5Inputs): Record<'response' | 'rspauth', string> {
  const { username, realm, password, nonce, cnonce, digestUri, authorizationId, md5 } = inputs
  const hex = (bytes: Uint8Array): string =>
    Array.from(md5(bytes), (byte) => byte.toString(16).padStart(2, '0')).join('')
  const key =
    inputs.key ?? md5(concatBytes([`${username}:`, `${realm}:`, password].map(hashedText)))
  const suffix = authorizationId === undefined ? '' : `:${authorizationId}`
  const secret = hex(concatBytes([key, utf8Encode(`:${nonce}:${cnonce}${suffix}`)]))
  const proof = (method: string): string => {
    const target = hex(utf8Encode(`${method}:${digestUri}`))
    return hex(utf8Encode(`${secret}:${nonce}:${digestMd5NonceCount}:${cnonce}:auth:${target}`))
  }
  return { response: proof('AUTHENTICATE'), rspauth: proof('') }
}

/** The RFC hashes a name or password in ISO 8859-1 if that has all of its characters, and otherwise in UTF-8. */
function hashedText(text: string): Uint8Array {
  const codes = Array.from({ length: text.length }, (_, i) => text.charCodeAt(i))
  return codes.every((code) => code <= 0xff) ? new Uint8Array(codes) : utf8Encode(text)
}

/**
 * Parses a comma-separated list of `name=value` and `name="value"`.
 * @returns the directives in order, with lower-case names, or undefined if the text is malformed
 */
export function parseDigestMd5Directives(text: string): [string, string][] | undefined {
  const directives: [string, string][] = []
  const directive = /[,\s]*([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"\s*|([^,\s"]+)\s*)?(?:,[,\s]*|$)/sy
  while (directive.lastIndex < text.length) {
    const match = directive.exec(text)
    if (match === null) return undefined
    const value = match[2]?.replaceAll(/\\(.)/gs, '$1') ?? match[3] ?? ''
    directives.push([match[1]!.toLowerCase(), value])
  }
  return directives
}

/** Writes the value of a directive in quotes. */
export function quoteDigestMd5Value(text: string): string {
  return `"${text.replaceAll(/["\\]/g, String.raw`\$&`)}"`
}

/** The credentials, target and cryptographic functions of a {@link DigestMd5Responder}. */
export interface DigestMd5ResponderOptions extends Pick<
  DigestMd5Inputs,
  'username' | 'password' | 'digestUri' | 'md5'
> {
  /** Returns a new unpredictable string on each call. */
  readonly nonce: () => string
}

/** The client's side of one exchange, from the server's first challenge on. */
export class DigestMd5Responder {
  readonly #options: DigestMd5ResponderOptions
  /** The proof that the server must send. Undefined until the challenge has been answered. */
  #rspauth: string | undefined

  constructor(options: DigestMd5ResponderOptions) {
    this.#options = options
  }

  /**
   * @returns the response, or undefined once the server has proved that it knows the password
   * @throws Error if the challenge is malformed or the server's proof is wrong
   */
  answer(challenge: Uint8Array): Uint8Array | undefined {
    const text = utf8Decode(challenge)
    const list = parseDigestMd5Directives(text)
    if (list === undefined)
      throw new Error(`the challenge is not valid DIGEST-MD5: ${JSON.stringify(text)}`)
    // A server may offer several realms. The first one counts.
    const directives = new Map(list.toReversed())
    if (this.#rspauth === undefined) return this.#respond(directives)
    if (!secretTextsEqual(directives.get('rspauth') ?? '', this.#rspauth))
      throw new Error('the server could not prove that it knows the password')
    return undefined
  }

  #respond(directives: ReadonlyMap<string, string>): Uint8Array {
    const nonce = directives.get('nonce')
    if (nonce === undefined || directives.get('algorithm') !== 'md5-sess')
      throw new Error('the challenge lacks a nonce or the algorithm md5-sess')
    const qops = (directives.get('qop') ?? 'auth').split(',').map((qop) => qop.trim())
    if (!qops.includes('auth'))
      throw new Error(
        `the server requires qop ${qops.join(', ')}, but the client supports only "auth"`,
      )
    const { username, password, digestUri, md5 } = this.#options
    const realm = directives.get('realm') ?? ''
    const cnonce = this.#options.nonce()
    const proofs = digestMd5Proofs({ username, password, digestUri, md5, realm, nonce, cnonce })
    this.#rspauth = proofs.rspauth
    const response = [
      directives.get('charset') === 'utf-8' ? 'charset=utf-8' : '',
      `username=${quoteDigestMd5Value(username)}`,
      directives.has('realm') ? `realm=${quoteDigestMd5Value(realm)}` : '',
      `nonce=${quoteDigestMd5Value(nonce)}`,
      `nc=${digestMd5NonceCount}`,
      `cnonce=${quoteDigestMd5Value(cnonce)}`,
      `digest-uri=${quoteDigestMd5Value(digestUri)}`,
      'maxbuf=65536',
      `response=${proofs.response}`,
      'qop=auth',
    ]
    return utf8Encode(response.filter((directive) => directive !== '').join(','))
  }
}
