/** Both directions of the join protocol for one process, with the credentials that its configuration names. */
import type { Link, TlsOptions } from '@quorate/client'
import { nodeWorld } from '@quorate/client/node/node-world'
import { tlsTransport } from '@quorate/client/node/tls-transport'
import { type AcceptorPorts, JoinAcceptor } from '@quorate/cluster/join/acceptor'
import type { AddressChoice } from '@quorate/cluster/join/addresses'
import { JoinCaller } from '@quorate/cluster/join/caller'
import { type JoinCredential, joinWord } from '@quorate/cluster/join/wire'
import { printable } from '@quorate/config/problems/config-problem'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { TlsCredentials } from '@quorate/security/tls/credentials'
import { monotonicMs, Timers } from '../event-loop/timers.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { AcceptJoin, JoinConnection } from '../network/client-port/socket-link.ts'
import {
  certifiedCredential,
  credentialOf,
  joinSecretNote,
  readJoinSecret,
  unmatchedCredential,
} from './join-secret.ts'
import type { CertifiedJoins } from './join-tls.ts'

export interface JoinEndpointOptions {
  readonly secretFile: string | undefined
  /** The peer certificate, if `sslQuorum` is on. It authenticates calls when there is no secret. */
  readonly peerTls?: TlsCredentials | undefined
  /** Given if the client ports of the ensemble accept only TLS. */
  readonly clientTls?: TlsCredentials | undefined
  /** Replaces `clientTls` for a caller that is not a server. */
  readonly tls?: TlsOptions | undefined
  readonly defaultPort: number
  /** The active configuration. A caller's certificate may name one of its hosts instead of the caller's address. */
  readonly membership?: () => Membership | undefined
}

export class JoinEndpoint {
  readonly caller: JoinCaller
  readonly addressChoice: AddressChoice
  /** A hint about stray characters in the secret, to show if authentication fails. */
  readonly secretNote: string | undefined
  readonly #secret: JoinCredential
  readonly #certified: CertifiedJoins | undefined

  /** @throws ServerError SECURITY_UNUSABLE */
  static async open(options: JoinEndpointOptions): Promise<JoinEndpoint> {
    const usesTls = (options.peerTls ?? options.clientTls) !== undefined
    return new JoinEndpoint(options, usesTls ? await import('./join-tls.ts') : undefined)
  }

  private constructor(
    {
      secretFile,
      peerTls,
      clientTls,
      tls: callerTls,
      defaultPort,
      membership = () => undefined,
    }: JoinEndpointOptions,
    tls: typeof import('./join-tls.ts') | undefined,
  ) {
    this.addressChoice = { isSecure: (clientTls ?? callerTls) !== undefined, defaultPort }
    const secret = secretFile === undefined ? undefined : readJoinSecret(secretFile)
    this.#secret = secret === undefined ? unmatchedCredential() : credentialOf(secret)
    this.secretNote = secret && joinSecretNote(secretFile!, secret)
    this.#certified = peerTls && new tls!.CertifiedJoins(peerTls, membership)
    const tcp = callerTls === undefined ? nodeWorld.transport : tlsTransport(callerTls)
    const toPort = clientTls === undefined ? tcp : tls!.secureTransport(tcp, clientTls)
    const certified = secretFile === undefined ? this.#certified : undefined
    // These timers run after pending input, so a pause of this process does not make a call time out.
    const timers = new Timers()
    this.caller = new JoinCaller({
      transport: certified?.transport(toPort) ?? toPort,
      credential: certified === undefined ? this.#secret : certifiedCredential,
      clock: { nowMs: monotonicMs, wakeAfter: (delayMs, wake) => timers.after(delayMs, wake) },
    })
  }

  /** @param log should be rate-limited, because anybody can cause its events */
  acceptor(
    answer: AcceptorPorts['answer'],
    log: LogSink,
    loginFailed?: (address: string) => void,
  ): AcceptJoin {
    return (socket, isCertified) => {
      const address = socket.remoteAddress
      const refused = (reason: string): void => {
        const note = isCertified || this.secretNote === undefined ? '' : ` ${this.secretNote}`
        const message = printable(
          `Refused a join or leave request from ${address}: ${reason}.${note}`,
        )
        loginFailed?.(address)
        log.write({ level: 'warn', code: 'JOIN_CALLER_REFUSED', message, fields: { address } })
      }
      const serve = (link: Link, credential: JoinCredential, reason: string): JoinConnection =>
        new JoinAcceptor(link, { credential, answer, reason, unauthorized: () => refused(reason) })
      const link: Link = {
        send: (bytes) => void (socket.isClosing || socket.write(bytes, 0, bytes.length)),
        close: () => socket.close(),
      }
      if (!isCertified) {
        const reason = 'it does not have the join secret. Use one quorate.joinSecretFile everywhere'
        const connection = serve(link, this.#secret, reason)
        connection.received(Buffer.from(joinWord))
        return connection
      }
      if (this.#certified === undefined)
        refused('it offers a peer certificate, but sslQuorum is off')
      return this.#certified?.accept(link, address, (inner, refusal) =>
        refusal === undefined
          ? serve(inner, certifiedCredential, 'its request is not signed')
          : serve(inner, unmatchedCredential(), refusal),
      )
    }
  }
}
