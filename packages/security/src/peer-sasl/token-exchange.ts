/** The two sides of the token exchange between servers, as Apache's SaslQuorumAuthServer and SaslQuorumAuthLearner run it. */
import {
  decodeQuorumAuthHeader,
  encodeQuorumAuthPacket,
  quorumAuthHeaderLength,
  type QuorumAuthStatus,
} from '@quorate/protocol/peer/quorum-auth-packet'
import type { SaslClient, SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import type { HandshakeStream } from './handshake-stream.ts'

/** DIGEST-MD5 needs one challenge and Kerberos two. */
const challengesMax = 5
const noToken = new Uint8Array(0)

/** The mechanism or the authorization has refused the peer, and the peer has been notified. */
export class CredentialsRefused extends Error {}

/**
 * Authenticates a peer that has connected to this server.
 * @param authorize throws if the authenticated name may not connect
 * @returns the peer's name
 * @throws CredentialsRefused, or another Error if the peer breaks the protocol
 */
export async function verifyPeer(
  stream: HandshakeStream,
  newServer: () => SaslServer,
  authorize: (name: string) => Promise<void>,
): Promise<string> {
  let server: SaslServer | undefined
  try {
    for (let challenges = 0; ; challenges++) {
      const { token } = await readPacket(stream)
      try {
        server ??= newServer()
        const step = server.evaluate(token)
        if (step.isComplete) {
          await authorize(step.authorizationId)
          stream.write(encodeQuorumAuthPacket('success', step.token ?? undefined))
          return step.authorizationId
        }
        if (challenges === challengesMax) throw tooManyChallenges()
        stream.write(encodeQuorumAuthPacket('in-progress', step.token))
      } catch (cause) {
        stream.write(encodeQuorumAuthPacket('error', noToken))
        throw new CredentialsRefused((cause as Error).message, { cause })
      }
    }
  } finally {
    server?.dispose?.()
  }
}

/**
 * Authenticates this server to a peer that it has connected to, and verifies the peer in turn.
 * @param initialMessage is sent with the first token. Alone, it would look like the message of a server without SASL.
 * @throws Error
 */
export async function proveToPeer(
  stream: HandshakeStream,
  newClient: () => SaslClient | Promise<SaslClient>,
  initialMessage: Uint8Array | undefined,
): Promise<void> {
  const client = await newClient()
  // Withdraws a request that waits for the KDC, so that repeated attempts do not pile up.
  stream.onAbort = () => client.dispose?.()
  try {
    if (stream.isAborted) throw new Error('the attempt has ended')
    let challenge: Uint8Array = noToken
    for (let challenges = 0; challenges <= challengesMax; challenges++) {
      const response = await client.evaluate(challenge)
      if (challenges === 0 && initialMessage !== undefined) stream.write(initialMessage)
      stream.write(encodeQuorumAuthPacket('in-progress', response ?? noToken))
      const { status, token } = await readPacket(stream)
      if (status === 'error')
        throw new Error("it refused this server's credentials; its log has the reason")
      if (status === 'success') return await verifySuccess(client, token)
      challenge = token
    }
    throw tooManyChallenges()
  } finally {
    client.dispose?.()
  }
}

/** Anyone can report success. Only the mechanism knows whether the peer has proved its identity. */
async function verifySuccess(client: SaslClient, token: Uint8Array): Promise<void> {
  const response = client.isComplete ? null : await client.evaluate(token)
  if (response !== null || !client.isComplete)
    throw new Error('it reported success without proving its own identity')
}

async function readPacket(
  stream: HandshakeStream,
): Promise<{ readonly status: QuorumAuthStatus; readonly token: Uint8Array }> {
  const header = decodeQuorumAuthHeader(await stream.read(quorumAuthHeaderLength))
  if (typeof header === 'string') throw new Error(header)
  return { status: header.status, token: await stream.read(header.tokenLength) }
}

function tooManyChallenges(): Error {
  return new Error(`the exchange did not end after ${challengesMax} challenges`)
}
