/**
 * Runs the handshake of `proof-lines.ts` on every link between members, after TLS and before SASL (ADR 65).
 *
 * 1. While the proof is required, a link is handed on only after the peer has signed this server's fresh nonce.
 * 2. A proof names the ensemble, both servers and the port, so it is worthless on any other link.
 * 3. A refusal looks like a failed connection, so the safety of an engine does not depend on it.
 * 4. Handshakes are bounded in time, in size and in number.
 */
import type {
  Appointment,
  Clock,
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { LogSink } from '@quorate/protocol/log-codes/log-sink'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import {
  type Call,
  proofLineSchema,
  callSchema,
  challengeSchema,
  refusalSchema,
  type ProofLine,
  ProofLines,
} from './proof-lines.ts'
import type { ProofPolicy } from './proof-policy.ts'

export interface ProofGatePorts {
  readonly clock: Pick<Clock, 'after'>
  readonly timeoutMs: number
  /** Should be rate-limited, because anybody can cause its events. */
  readonly log: LogSink
  readonly proofFailed: (reason: keyof typeof reasons, address: string | undefined) => void
}

interface Target {
  readonly serverId: number
  readonly port: string
}

/** A handshake after its first two lines. */
interface Exchange {
  readonly peerId: number
  readonly key: string
  readonly bodies: readonly string[]
  /** Whether neither side is replacing the key. */
  readonly isCurrent: boolean
}

/** Unfinished handshakes of accepted connections. The oldest is closed when there are more. */
export const handshakesMax = 1_024
const reasons = {
  ensemble: 'it belongs to another ensemble',
  secret: 'the two servers do not have the same join secret',
  address: 'the dialled address belongs to another member or port',
  absent: 'it did not prove that it belongs to this ensemble',
} as const

export class ProofGate {
  readonly #policy: ProofPolicy
  readonly #ports: ProofGatePorts
  readonly #deadlineByAccepted = new Map<ProofLines, Appointment>()
  /** The open links that have no proof, or one with a key that is being replaced. */
  readonly #weakLinks = new Set<PeerLink>()

  constructor(policy: ProofPolicy, ports: ProofGatePorts) {
    this.#policy = policy
    this.#ports = ports
  }

  /** @param admit takes the link; called at most once, and never for a refused peer */
  accept(port: string, link: PeerLink, admit: () => PeerLinkListener): PeerLinkListener {
    const policy = this.#policy
    let exchange: Exchange | undefined
    const refuse = (reason: keyof typeof reasons): void => {
      const isOptional = reason === 'secret' && !policy.state.isRequired
      if (reason === 'absent') policy.hasMetUnproven = true
      else lines.send({ refused: reason, isOptional })
      if (!isOptional)
        this.#report(
          `a peer at ${link.remoteAddress ?? 'an unknown address'}`,
          port,
          reason,
          link.remoteAddress,
        )
      this.#release(lines).close()
    }
    const pass = (): void => this.#release(lines).handOver(this.#admitted(link, exchange, admit))
    const lines: ProofLines = new ProofLines(link, {
      line: (value) => {
        if (!v.is(proofLineSchema, value)) return refuse('absent')
        if (exchange !== undefined)
          return this.#isConfirmed(link, exchange, value) ? pass() : refuse('secret')
        const outcome = this.#challenge(lines, port, value)
        if (typeof outcome === 'string') refuse(outcome)
        else exchange = outcome
      },
      otherProtocol: () =>
        policy.state.isRequired || exchange !== undefined ? refuse('absent') : pass(),
      closed: () => void this.#release(lines),
    })
    const accepted = this.#deadlineByAccepted
    if (accepted.size >= handshakesMax) this.#release(accepted.keys().next().value!).close()
    const { clock, timeoutMs } = this.#ports
    accepted.set(
      lines,
      clock.after(timeoutMs, () => this.#release(lines).close()),
    )
    return lines
  }

  /**
   * While the proof is optional, a peer that cannot give one is dialled again without the handshake.
   * @param connect opens a connection
   */
  dial(
    target: Target,
    listener: DialListener,
    connect: (listener: DialListener) => Dialling,
  ): Dialling {
    const policy = this.#policy
    const { clock, timeoutMs } = this.#ports
    const failed = (reason: string): void => listener.failed(reason)
    let step: Dialling | undefined
    const openedPlain = (link: PeerLink): PeerLinkListener =>
      policy.state.isRequired
        ? opened(link)
        : this.#admitted(link, undefined, () => listener.opened(link))
    const opened = (link: PeerLink): PeerLinkListener => {
      const cancel = (): void => {
        step = undefined
        deadline.cancel()
        lines.close()
      }
      const unproven = (reason: keyof typeof reasons, isOptional = false): void => {
        cancel()
        policy.provenIds.delete(target.serverId)
        if (isOptional && !policy.state.isRequired) {
          step = connect({ opened: openedPlain, failed })
          return
        }
        // A member that is stopping also closes without an answer, which deserves no warning.
        if (reason === 'absent') policy.hasMetUnproven = true
        else this.#report(`server ${target.serverId}`, target.port, reason)
        failed(reasons[reason])
      }
      const lines: ProofLines = new ProofLines(link, {
        line: (value) => {
          if (v.is(refusalSchema, value)) return unproven(value.refused, value.isOptional)
          const exchange = this.#confirm(lines, target, call, value)
          if (exchange === undefined) return unproven('secret')
          step = undefined
          deadline.cancel()
          lines.handOver(this.#admitted(link, exchange, () => listener.opened(link)))
        },
        otherProtocol: () => unproven('absent', true),
        closed: () => unproven('absent', true),
      })
      const deadline = clock.after(timeoutMs, () => {
        cancel()
        failed(`no answer within ${timeoutMs} ms`)
      })
      step = { cancel }
      const call = this.#call(lines, target)
      return lines
    }
    step = connect({ opened, failed })
    return { cancel: () => step?.cancel() }
  }

  /** Call this when only the newest key is accepted any longer. The members' links with each other have that key already. */
  closeWeakLinks(): void {
    for (const link of this.#weakLinks) link.close()
  }

  /** Sends the first line. @returns its body */
  #call(lines: ProofLines, { serverId: to, port }: Target): string {
    const { serverId: from, clusterId, cipher } = this.#policy.options
    const { keys, currentCount } = this.#policy.keysFor(lines.link)
    const body = JSON.stringify({
      nonce: cipher.nonce(),
      currentCount,
      clusterId,
      from,
      to,
      port,
    } satisfies Call)
    lines.send({ body, proofs: keys.map((key) => this.#policy.prove(key, [body])) })
    return body
  }

  /** Checks the first line, and sends the second. */
  #challenge(
    lines: ProofLines,
    port: string,
    { body, proofs }: ProofLine,
  ): Exchange | keyof typeof reasons {
    const policy = this.#policy
    const call = parseJson(body)
    if (!v.is(callSchema, call)) return 'absent'
    if (!policy.isOwnEnsemble(call.clusterId)) return 'ensemble'
    if (call.to !== policy.options.serverId || call.port !== port) return 'address'
    const { keys, currentCount } = policy.keysFor(lines.link)
    for (const [ownAt, key] of keys.entries()) {
      const at = policy.find(key, [body], proofs)
      if (at < 0) continue
      const isCurrent = ownAt < currentCount && at < call.currentCount
      const challenge = JSON.stringify({
        nonce: policy.options.cipher.nonce(),
        currentCount: isCurrent ? 1 : 0,
      })
      const bodies = [body, challenge]
      lines.send({ body: challenge, proofs: [policy.prove(key, bodies)] })
      return { peerId: call.from, key, bodies, isCurrent }
    }
    return 'secret'
  }

  /** Checks the second line, and sends the third. */
  #confirm(lines: ProofLines, target: Target, call: string, value: unknown): Exchange | undefined {
    if (!v.is(proofLineSchema, value)) return undefined
    const policy = this.#policy
    const { body, proofs } = value
    const bodies = [call, body]
    const key = policy
      .keysFor(lines.link)
      .keys.find((each) => policy.find(each, bodies, proofs) === 0)
    const challenge = parseJson(body)
    if (key === undefined || !v.is(challengeSchema, challenge)) return undefined
    lines.send({ body: '', proofs: [policy.prove(key, [...bodies, ''])] })
    return { peerId: target.serverId, key, bodies, isCurrent: challenge.currentCount > 0 }
  }

  /** Checks the third line. The key may have been dropped since the first. */
  #isConfirmed(link: PeerLink, { key, bodies }: Exchange, { proofs }: ProofLine): boolean {
    const policy = this.#policy
    return (
      policy.keysFor(link).keys.includes(key) && policy.find(key, [...bodies, ''], proofs) === 0
    )
  }

  #admitted(
    link: PeerLink,
    exchange: Exchange | undefined,
    open: () => PeerLinkListener,
  ): PeerLinkListener {
    const { state, provenIds } = this.#policy
    assertInvariant(exchange !== undefined || !state.isRequired, 'a required proof precedes a link')
    if (exchange?.isCurrent === true) {
      provenIds.add(exchange.peerId)
      return open()
    }
    if (exchange !== undefined) provenIds.delete(exchange.peerId)
    this.#weakLinks.add(link)
    const listener = open()
    return {
      received: (bytes, start, end) => listener.received(bytes, start, end),
      drained: () => listener.drained(),
      closed: (reason) => {
        this.#weakLinks.delete(link)
        listener.closed(reason)
      },
    }
  }

  #release(lines: ProofLines): ProofLines {
    this.#deadlineByAccepted.get(lines)?.cancel()
    this.#deadlineByAccepted.delete(lines)
    return lines
  }

  #report(peer: string, port: string, reason: keyof typeof reasons, address?: string): void {
    this.#ports.proofFailed(reason, address)
    this.#ports.log.write({
      level: 'warn',
      code: 'PEER_PROOF_FAILED',
      message: `Closed the ${port} link with ${peer}: ${reasons[reason]}. If it is a member, check its address and quorate.joinSecretFile.`,
      fields: { port, reason, ...(address !== undefined && { address }) },
    })
  }
}
