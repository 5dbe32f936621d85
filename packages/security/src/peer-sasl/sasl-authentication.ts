/**
 * SASL on the election, quorum and observer master ports, below the engine.
 *
 * 1. The server that opens a connection is the SASL client, whatever its role and its ID. A call-back is authenticated separately.
 * 2. The engine learns of a connection only after the handshake, and never sees its packets.
 * 3. Handshakes are bounded in time, in size and in number.
 */
import type { PeerPort } from '@quorate/consensus/engine/engine'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { SaslClient, SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import type {
  DialTarget,
  PeerAuthentication,
  PeerAuthenticationOptions,
} from './peer-authentication.ts'
import { AcceptedHandshake, type Verdict } from './accepted-handshake.ts'
import { HandshakeStream } from './handshake-stream.ts'
import { proveToPeer } from './token-exchange.ts'

/** This server's credentials, and when it uses them. */
export interface PeerLogins {
  readonly isRequiredOfPeers: boolean
  readonly newServer: () => SaslServer
  /** Defined if peers prove Kerberos principals, whose hosts must be in the membership. */
  readonly principalHostOf: PrincipalHostOf | undefined
  /** Undefined: this server does not authenticate when it connects. */
  readonly newClient: ((host: string) => SaslClient | Promise<SaslClient>) | undefined
}

/** Unfinished handshakes of accepted connections. The oldest is closed when there are more. */
export const handshakesMax = 256
/** The successes that are remembered. Beyond this, all are forgotten, and are logged again. */
const successesMax = 1_024

export class SaslAuthentication implements PeerAuthentication {
  readonly #logins: PeerLogins
  readonly #parts: PeerAuthenticationOptions
  readonly #accepted = new Set<HandshakeStream>()
  readonly #loggedSuccesses = new Set<string>()

  constructor(logins: PeerLogins, parts: PeerAuthenticationOptions) {
    this.#logins = logins
    this.#parts = parts
    // The resolver remembers the canonical names, in case the name service is down when they are needed.
    for (const host of parts.memberHosts()) void logins.principalHostOf?.(host)
  }

  accept(port: PeerPort, link: PeerLink, admit: () => PeerLinkListener): PeerLinkListener {
    for (const oldest of this.#accepted) {
      if (this.#accepted.size < handshakesMax) break
      this.#accepted.delete(oldest)
      oldest.abort(`more than ${handshakesMax} handshakes are in progress`)
    }
    const stream = new HandshakeStream(link)
    this.#accepted.add(stream)
    void this.#verify(port, link, stream, admit)
    return stream
  }

  dial(
    target: DialTarget,
    listener: DialListener,
    connect: (listener: DialListener) => Dialling,
  ): Dialling {
    const { newClient } = this.#logins
    if (newClient === undefined) return connect(listener)
    let isOver = false
    let stream: HandshakeStream | undefined
    const finish = (link: PeerLink, opened: HandshakeStream, failure: string | undefined): void => {
      if (isOver) return
      isOver = true
      if (failure !== undefined) return this.#dialFailed(target, listener, opened, failure)
      opened.handOver(() => listener.opened(link, listener.initialMessage !== undefined))
    }
    const dialling = connect({
      opened: (link) => {
        const opened = new HandshakeStream(link)
        stream = opened
        // Not `interrupt`: the mechanism may be waiting for a KDC rather than for the peer.
        const deadline = this.#atDeadline((reason) =>
          this.#parts.enter(() => finish(link, opened, reason)),
        )
        const hello = listener.initialMessage?.()
        void failureOf(proveToPeer(opened, () => newClient(target.host), hello)).then((failure) => {
          clearTimeout(deadline)
          return this.#parts.enter(() => finish(link, opened, failure))
        })
        return opened
      },
      failed: (reason) => listener.failed(reason),
    })
    return {
      cancel: () => {
        if (isOver) return
        isOver = true
        dialling.cancel()
        stream?.abort('the attempt was cancelled')
      },
    }
  }

  #dialFailed(
    { serverId, port }: DialTarget,
    listener: DialListener,
    stream: HandshakeStream,
    reason: string,
  ): void {
    stream.abort(reason)
    this.#log(
      'warn',
      'PEER_SASL_FAILED',
      `Cannot authenticate to server ${serverId} on its ${port} port: ${reason}. Check that it has quorum.auth.enableSasl=true and that both JAAS files match.`,
      { serverId, port },
    )
    listener.failed(`SASL authentication failed: ${reason}`)
  }

  async #verify(
    port: PeerPort,
    link: PeerLink,
    stream: HandshakeStream,
    admit: () => PeerLinkListener,
  ): Promise<void> {
    const address = link.remoteAddress ?? 'an unknown address'
    const handshake = new AcceptedHandshake({
      stream,
      startsWithHello: port === 'election' && this.#parts.hasElectionHello,
      isRequired: this.#logins.isRequiredOfPeers,
      newServer: this.#logins.newServer,
      authorize: (name) => this.#authorize(name),
    })
    const deadline = this.#atDeadline((reason) => stream.interrupt(reason))
    const verdict = await handshake.run()
    clearTimeout(deadline)
    this.#accepted.delete(stream)
    this.#parts.enter(() => {
      this.#report(verdict, port, address, handshake.claimedId)
      if (verdict.kind === 'refused' || verdict.kind === 'abandoned') stream.abort('it was refused')
      if (!stream.isAborted) stream.handOver(admit, handshake.hello)
    })
  }

  async #authorize(name: string): Promise<void> {
    const { principalHostOf } = this.#logins
    if (principalHostOf === undefined) return
    // The first match decides, because the lookup for another member may hang.
    const matches = this.#parts.memberHosts().map(async (host) => {
      if (!isPrincipalOfMember(name, await principalHostOf(host))) throw new Error('no match')
    })
    if (
      await Promise.any(matches).then(
        () => true,
        () => false,
      )
    )
      return
    throw new Error(
      `the principal ${JSON.stringify(name)} does not name the host of any server.N line`,
    )
  }

  #report(verdict: Verdict, port: PeerPort, address: string, claimedId: number | undefined): void {
    const claim = claimedId === undefined ? '' : ` that claims to be server ${claimedId}`
    const who = `peer at ${address}${claim} on the ${port} port`
    const fields = { port, address }
    if (verdict.kind === 'authenticated') {
      const message = `The ${who} authenticated as ${JSON.stringify(verdict.name)}.`
      // Each question of another member opens a connection to the quorum port, and a console causes several in a second.
      if (port === 'quorum' && this.#loggedSuccesses.has(message)) return
      if (this.#loggedSuccesses.size === successesMax) this.#loggedSuccesses.clear()
      this.#loggedSuccesses.add(message)
      this.#log('info', 'PEER_SASL_AUTHENTICATED', message, fields)
    } else if (verdict.kind === 'refused') {
      this.#parts.loginFailed?.(address)
      this.#log('warn', 'PEER_SASL_REFUSED', `Refused a ${who}: ${verdict.reason}.`, fields)
    } else if (verdict.kind !== 'abandoned') {
      const isFailure = verdict.kind === 'tolerated'
      if (isFailure) this.#parts.loginFailed?.(address)
      const outcome = isFailure ? `failed SASL: ${verdict.reason}` : 'did not attempt SASL'
      const message = `The ${who} ${outcome}. It is admitted because quorum.auth.serverRequireSasl is off.`
      this.#log(isFailure ? 'warn' : 'info', 'PEER_SASL_UNAUTHENTICATED', message, fields)
    }
  }

  /** The timer does not keep the process alive, because a stopped member gets no close events for its connections. */
  #atDeadline(expired: (reason: string) => void): NodeJS.Timeout {
    const { timeoutMs } = this.#parts
    const reason = `the handshake did not finish within ${timeoutMs} ms (cnxTimeout)`
    return setTimeout(() => expired(reason), timeoutMs).unref()
  }

  #log(
    level: 'info' | 'warn',
    code: LogCode,
    message: string,
    fields: Readonly<Record<string, string | number>>,
  ): void {
    this.#parts.log.write({ level, code, message, fields })
  }
}

async function failureOf(exchange: Promise<void>): Promise<string | undefined> {
  try {
    await exchange
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}

/** The name under which a host of a `server.N` line appears in principals. */
export type PrincipalHostOf = (host: string) => Promise<string>

/** Replaces `_HOST` in `service/_HOST` or `service/_HOST@REALM` with the host in lower case. */
export function servicePrincipalAt(pattern: string, host: string): string {
  return pattern.replace(/(?<=^[^/@]+\/)_HOST(?=@|$)/, () => host.toLowerCase())
}

/** Whether the principal has the form `service/host@REALM`, with this host. */
function isPrincipalOfMember(principal: string, memberHost: string): boolean {
  const host = /^[^/@\\]+\/([^/@\\]+)@[^/@\\]+$/.exec(principal)?.[1]?.toLowerCase()
  return memberHost.toLowerCase() === host
}
