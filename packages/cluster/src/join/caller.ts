/** The calling side of the join protocol. */
import type { Clock, Transport } from '@quorate/client/core'
import { formatHostPort, type HostPort } from '@quorate/protocol/peer/host-port'
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import { JoinError, type JoinErrorCode } from './join-error.ts'
import { type ClusterReply, type ClusterRequest, replySchema } from './messages.ts'
import {
  FrameReader,
  frameOf,
  helloSchema,
  isProven,
  signedSchema,
  type JoinCredential,
  joinVersion,
  joinWord,
  proofOf,
  replyBytesMax,
  toggleEncryption,
} from './wire.ts'

export interface CallerPorts {
  /** It may close a link with a {@link JoinError} as the cause, to report that it could not authenticate. */
  readonly transport: Transport
  readonly clock: Pick<Clock, 'nowMs' | 'wakeAfter'>
  readonly credential: JoinCredential
}

export interface FailedCall {
  readonly type: 'failed'
  /** JOIN_UNAUTHORIZED or JOIN_UNREACHABLE. */
  readonly code: JoinErrorCode
  readonly reason: string
}

export type Outcome = ClusterReply | FailedCall

export interface Answer {
  readonly address: HostPort
  readonly outcome: Outcome
}

const callTimeoutMs = 8_000
const unauthorizedSchema = v.object({
  isUnauthorized: v.literal(true),
  reason: v.optional(v.string()),
})
const foreignReply = 'its reply is not part of the join protocol'

export class JoinCaller {
  readonly clock: CallerPorts['clock']
  readonly #ports: CallerPorts
  readonly #cancels = new Set<() => void>()
  #isClosed = false

  constructor(ports: CallerPorts) {
    this.#ports = ports
    this.clock = ports.clock
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Ends all calls and pauses. Later calls fail at once. */
  close(): void {
    this.#isClosed = true
    for (const cancel of this.#cancels) cancel()
  }

  /** Resolves after the delay, or when the caller is closed. */
  pause(delayMs: number): Promise<void> {
    if (this.#isClosed) return Promise.resolve()
    return new Promise((resolve) => {
      const end = (): void => {
        this.#cancels.delete(end)
        alarm.cancel()
        resolve()
      }
      const alarm = this.clock.wakeAfter(delayMs, end)
      this.#cancels.add(end)
    })
  }

  /** Never rejects. */
  call(
    address: HostPort,
    request: ClusterRequest,
    timeoutMs: number = callTimeoutMs,
  ): Promise<Outcome> {
    if (this.#isClosed) return Promise.resolve(unreachable('the call was cancelled'))
    return new Promise((resolve) => {
      const end = (outcome: Outcome): void => {
        if (!this.#cancels.delete(cancel)) return
        alarm.cancel()
        link.close()
        resolve(outcome)
      }
      const cancel = (): void => end(unreachable('the call was cancelled'))
      const alarm = this.clock.wakeAfter(timeoutMs, () =>
        end(unreachable(`it did not answer within ${timeoutMs} ms`)),
      )
      const call = new Call(this.#ports.credential, request, (bytes) => link.send(bytes))
      const link = this.#ports.transport.dial(address, {
        opened: () => call.opened(),
        received: (bytes) => {
          const outcome = call.received(bytes)
          if (outcome !== undefined) end(outcome)
        },
        closed: (cause) => end(call.closed(cause)),
      })
      this.#cancels.add(cancel)
    })
  }

  /** Calls all addresses at once. Resolves with the answers so far when one is decisive, or else with all of them. */
  survey(
    addresses: readonly HostPort[],
    request: ClusterRequest,
    options: { readonly isDecisive: (answer: Answer) => boolean; readonly timeoutMs?: number },
  ): Promise<readonly Answer[]> {
    const answers: Answer[] = []
    return new Promise((resolve) => {
      const ask = async (address: HostPort): Promise<void> => {
        const answer = { address, outcome: await this.call(address, request, options.timeoutMs) }
        answers.push(answer)
        if (options.isDecisive(answer) || answers.length === addresses.length) resolve([...answers])
      }
      if (addresses.length === 0) resolve([])
      for (const address of addresses) void ask(address)
    })
  }
}

/** One line for each answer, in a stable order. */
export function describeAnswers(answers: readonly Answer[]): string {
  return answers
    .map(({ address, outcome }) => `${formatHostPort(address)}: ${describeOutcome(outcome)}`)
    .toSorted()
    .join('; ')
}

function describeOutcome(outcome: Outcome): string {
  if ('reason' in outcome) return outcome.reason.replace(/\.$/, '')
  if (outcome.type === 'waiting')
    return outcome.knowsCluster
      ? 'it is waiting for an ensemble that exists'
      : 'it is waiting to join'
  if (outcome.type === 'member' && !outcome.isServing) return 'it is a member without a quorum'
  return outcome.type === 'not-leader' ? 'it is not the leader' : 'it is a member'
}

class Call {
  readonly #credential: JoinCredential
  readonly #body: string
  readonly #send: (bytes: Uint8Array) => void
  readonly #reader = new FrameReader(replyBytesMax)
  readonly #transcript: string[] = []

  constructor(
    credential: JoinCredential,
    request: ClusterRequest,
    send: (bytes: Uint8Array) => void,
  ) {
    this.#credential = credential
    this.#body = JSON.stringify(request)
    this.#send = send
  }

  opened(): void {
    const nonce = this.#credential.nonce()
    this.#transcript.push(nonce)
    this.#send(frameOf({ version: joinVersion, nonce }, joinWord))
  }

  received(bytes: Uint8Array): Outcome | undefined {
    const frame = this.#reader.read(bytes)
    if (frame === 'incomplete') return undefined
    if (frame === 'malformed') return unreachable(foreignReply)
    return this.#transcript.length === 1 ? this.#greeted(frame.value) : this.#replied(frame.value)
  }

  closed(cause: unknown): FailedCall {
    if (cause instanceof JoinError)
      return { type: 'failed', code: cause.code, reason: cause.message }
    if (this.#transcript.length === 1)
      return unreachable(
        'it closed the connection, as a server does that does not accept joins or requires TLS',
      )
    const { message, code } = (cause ?? {}) as { message?: string; code?: string }
    return unreachable(message || code || 'the connection was closed')
  }

  #greeted(value: unknown): Outcome | undefined {
    if (!v.is(helloSchema, value)) return unreachable(foreignReply)
    const { version, nonce } = value
    if (version !== joinVersion)
      return unreachable(`it uses version ${version} of the join protocol, not ${joinVersion}`)
    this.#transcript.push(nonce, this.#body)
    this.#send(frameOf({ body: this.#body, proof: proofOf(this.#credential, this.#transcript) }))
    return undefined
  }

  #replied(value: unknown): Outcome {
    if (v.is(unauthorizedSchema, value)) {
      // The reason is not signed, so it is only quoted, and cannot control a terminal.
      const reason = value.reason?.slice(0, 1_000).replace(/[^ -~]/g, '?')
      return unauthorized(reason ? `it refused this caller: "${reason}"` : 'it refused this caller')
    }
    if (!v.is(signedSchema, value)) return unreachable(foreignReply)
    if (!isProven(this.#credential, this.#transcript, value))
      return unauthorized('it could not prove that it has the join secret')
    const reply = parseJson(value.body)
    if (!v.is(replySchema, reply)) return unreachable(foreignReply)
    return toggleEncryption(reply, this.#credential, this.#transcript)
  }
}

function unreachable(reason: string): FailedCall {
  return { type: 'failed', code: 'JOIN_UNREACHABLE', reason }
}

function unauthorized(reason: string): FailedCall {
  return { type: 'failed', code: 'JOIN_UNAUTHORIZED', reason }
}
