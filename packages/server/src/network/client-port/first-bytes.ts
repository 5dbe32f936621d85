/**
 * Classifies a connection by its first four bytes. A client's first frame starts with its length, which is small. The first bytes of the
 * other protocols that reach this port read as a length far above any limit.
 */
import { type FourLetterWord, isKeeperWord } from '@quorate/config/admin/words'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { telnetCloseCode, wordOf } from '../../four-letter-words/word.ts'

export type DetectedProtocol =
  | { readonly kind: 'frames' }
  | { readonly kind: 'word'; readonly word: FourLetterWord }
  | { readonly kind: 'telnetClose' }
  /** The join protocol, either with a secret or inside TLS with peer certificates. */
  | { readonly kind: 'join'; readonly isCertified: boolean }
  | WrongProtocol

/** A protocol that the port does not serve. */
export interface WrongProtocol {
  readonly kind: 'wrong'
  readonly code: LogCode
  /** The log message, which says what to do. */
  readonly advice: string
}

const frames: DetectedProtocol = { kind: 'frames' }
const telnetClose: DetectedProtocol = { kind: 'telnetClose' }

const http: DetectedProtocol = {
  kind: 'wrong',
  code: 'CLIENT_SPOKE_HTTP',
  advice:
    'Received an HTTP request on the client port, which uses the ZooKeeper protocol. Connect with a ZooKeeper client, or use admin.serverPort for the console, metrics and /readyz.',
}

const tls: DetectedProtocol = {
  kind: 'wrong',
  code: 'CLIENT_SPOKE_TLS',
  advice:
    'Received a TLS handshake on the plaintext client port. Connect to the secureClientPort, set client.portUnification=true on the server, or disable TLS in the client (zookeeper.client.secure=false).',
}

/** Opens the join protocol inside TLS. With a secret, the opening word is `join`. */
export const certifiedJoinWord = 'jtls'

const joinCode = Buffer.from('join').readInt32BE(0)
const certifiedJoinCode = Buffer.from(certifiedJoinWord).readInt32BE(0)

export const unwantedJoin: WrongProtocol = {
  kind: 'wrong',
  code: 'JOIN_CALLER_REFUSED',
  advice:
    'Refused a join or leave request, because this server does not accept any. Set quorate.joinSecretFile on every member of the ensemble.',
}

const httpMethods = new Set(
  ['GET ', 'HEAD', 'POST', 'PUT ', 'DELE', 'OPTI', 'PATC', 'TRAC', 'CONN', 'PRI '].map((text) =>
    Buffer.from(text, 'latin1').readInt32BE(0),
  ),
)

/**
 * @param code the first four bytes as a big-endian signed integer
 * @param juteMaxBuffer the longest frame that is read
 * @param keeperApi whether the words of ClickHouse Keeper are known
 */
export function detectProtocol(
  code: number,
  juteMaxBuffer: number,
  keeperApi: boolean = false,
): DetectedProtocol {
  if (code >= 0 && code <= juteMaxBuffer) return frames
  const word = wordOf(code)
  if (word !== undefined && (keeperApi || !isKeeperWord(word))) return { kind: 'word', word }
  if (code === telnetCloseCode) return telnetClose
  if (code === joinCode || code === certifiedJoinCode)
    return { kind: 'join', isCertified: code === certifiedJoinCode }
  if (httpMethods.has(code)) return http
  // A TLS record: handshake (22), version 3.x.
  if (code >>> 16 === 0x1603) return tls
  return frames
}
