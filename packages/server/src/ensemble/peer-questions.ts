/**
 * Lets a member ask another one a question, on a short connection to its quorum port. That port is known for every member, has the
 * peers' TLS and SASL, and answers whatever the engine, the role or the state of the election is.
 *
 *     question = "?quorate/1 " json "\n"          json: { from: server ID, question }
 *     answer   = json, up to the end of the connection
 *
 * Only members get answers, except to the question `secret`. A server that is not a member can follow the leader and serve clients, as
 * it does before a `reconfig` adds it. Their sessions and cursors need the ensemble's secret.
 *
 * No engine begins a connection with "?". To a server that does not know questions, the text reads as a quorum packet of about 2 GB, so
 * it closes the connection at once.
 *
 * After the line `?quorate/1 {"link":"changes"}`, the connection belongs to two replicas that exchange retained changes. A server that
 * does not know this line closes the connection without logging anything.
 */
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { parseJson } from '@quorate/protocol/platform/json'
import type { Enter } from '../network/peer-ports/peer-socket-link.ts'

/**
 * - `unreachable`: the connection failed. Apache ZooKeeper opens its quorum port only while it leads.
 * - `unsupported`: the server closed the connection without an answer.
 * - `silent`: no answer arrived in time.
 */
export type NoAnswer = 'unreachable' | 'unsupported' | 'silent'

/**
 * The answer to each type of question. The fields come from another member, so the function must check them. It returns undefined if they
 * are malformed.
 */
export type Questions = Readonly<Record<string, (question: Fields) => Answer | Promise<Answer>>>

type Fields = Readonly<Record<string, unknown>>
type Answer = object | undefined

/**
 * Undefined if the question is unknown or malformed. A question may name the type that it `prefers`, so that a release which does not know
 * that type answers the other one. Release 0.9.0 asks for `profile` and `refusals` in this way, and is asked so for `secret`.
 */
export function answerFrom(questions: Questions, question: unknown): Answer | Promise<Answer> {
  const fields = (question ?? {}) as Fields
  const type = [fields['prefers'], fields['type']].find(
    (it): it is string => typeof it === 'string' && Object.hasOwn(questions, it),
  )
  return type === undefined ? undefined : questions[type]!(fields)
}

/** The time for an answer that is enough for TLS and SASL on a busy machine. */
export const carefulAnswerMs = 3_000

export interface PeerQuestionsOptions {
  readonly serverId: number
  readonly memberships: Pick<MembershipStore, 'committed'>
  readonly dial: (serverId: number, listener: DialListener) => Dialling
  readonly enter: Enter
  /** Resolves with undefined for a question that it does not know. */
  readonly answer: (question: unknown) => Promise<object | undefined>
}

type Admit = () => PeerLinkListener

const greeting = '?quorate/1 '
const changesLine = `${greeting}{"link":"changes"}\n`
const newline = 0x0a
/** Enough for a change of the longest grant. */
const questionBytesMax = 32_768
const answerBytesMax = 1_048_576
/** A connection that is silent for so long goes to the engine, which has its own limits. An incomplete question is dropped. */
const openingMsMax = 1_000

export class PeerQuestions {
  readonly #options: PeerQuestionsOptions
  /** Each ends a question that is in flight. */
  readonly #endings = new Set<(answer: NoAnswer) => void>()
  /** The time limits of the accepted connections that are still open. */
  readonly #openingTimers = new Set<NodeJS.Timeout>()

  constructor(options: PeerQuestionsOptions) {
    this.#options = options
  }

  /** Never rejects. */
  ask(serverId: number, question: object, timeoutMs: number): Promise<object | NoAnswer> {
    const { serverId: from, dial, enter } = this.#options
    const { promise, resolve } = Promise.withResolvers<object | NoAnswer>()
    let dialling: Dialling | undefined
    let openLink: PeerLink | undefined
    const giveUp = (): void => {
      resolve('silent')
      enter(() => (openLink === undefined ? dialling?.cancel() : openLink.close()))
    }
    // The answer may have arrived during a pause of this process, so input is read first.
    const timer = setTimeout(() => setImmediate(giveUp), timeoutMs).unref()
    const opened = (link: PeerLink): PeerLinkListener => {
      const input = new BoundedInput(link, answerBytesMax)
      openLink = link
      send(link, `${greeting}${JSON.stringify({ from, question })}\n`)
      return {
        received: (...chunk) => input.add(...chunk),
        drained() {},
        closed: () => resolve(objectOf(input.text) ?? 'unsupported'),
      }
    }
    enter(() => (dialling = dial(serverId, { opened, failed: () => resolve('unreachable') })))
    this.#endings.add(resolve)
    return promise.finally(() => {
      clearTimeout(timer)
      this.#endings.delete(resolve)
    })
  }

  /** Call this when the server has stopped. Its timers would keep it in memory. */
  close(): void {
    for (const end of this.#endings) end('silent')
    for (const timer of this.#openingTimers) clearTimeout(timer)
  }

  /** See `PeerDriver.dialChanges`. */
  dialChanges(serverId: number, listener: DialListener): Dialling {
    return this.#options.dial(serverId, {
      opened(link) {
        send(link, changesLine)
        return listener.opened(link)
      },
      failed: (reason) => listener.failed(reason),
    })
  }

  /**
   * Takes a connection to the quorum port, after TLS and SASL.
   * @param admit takes the connection if it does not carry a question
   * @param admitChanges takes the connection if {@link dialChanges} has opened it
   */
  accept(link: PeerLink, admit: Admit, admitChanges: Admit): PeerLinkListener {
    let listener: PeerLinkListener | undefined
    const expire = (): void => {
      if (listener === undefined) listener = admit()
      else link.close()
    }
    const timer = setTimeout(() => this.#options.enter(expire), openingMsMax).unref()
    this.#openingTimers.add(timer)
    const choose = (firstByte: number | undefined): PeerLinkListener => {
      if (firstByte === greeting.codePointAt(0)) return this.#serve(link, timer, admitChanges)
      clearTimeout(timer)
      return admit()
    }
    return {
      received: (bytes, start, end) =>
        (listener ??= choose(bytes[start])).received(bytes, start, end),
      drained: () => listener?.drained(),
      closed: (reason) => {
        clearTimeout(timer)
        this.#openingTimers.delete(timer)
        listener?.closed(reason)
      },
    }
  }

  #serve(link: PeerLink, timer: NodeJS.Timeout, admitChanges: Admit): PeerLinkListener {
    const input = new BoundedInput(link, questionBytesMax)
    let isComplete = false
    let changes: PeerLinkListener | undefined
    return {
      received: (bytes, start, end) => {
        if (isComplete) return changes?.received(bytes, start, end)
        const lineEnd = start + (bytes.subarray(start, end).indexOf(newline) + 1 || end - start)
        input.add(bytes, start, lineEnd)
        isComplete = input.text.endsWith('\n')
        if (!isComplete) return
        clearTimeout(timer)
        if (input.text !== changesLine) return void this.#reply(link, input.text)
        changes = admitChanges()
        if (lineEnd < end) changes.received(bytes, lineEnd, end)
      },
      drained: () => changes?.drained(),
      closed: (reason) => changes?.closed(reason),
    }
  }

  async #reply(link: PeerLink, text: string): Promise<void> {
    const { memberships, answer, enter } = this.#options
    const { from, question } =
      (text.startsWith(greeting) ? objectOf(text.slice(greeting.length)) : undefined) ?? {}
    const isPeer = typeof from === 'number' && link.mayClaim(from)
    const isMember = isPeer && memberships.committed.memberById.has(from)
    // This is an event of the replica, which must end before the answer enters the replica again.
    await Promise.resolve()
    const reply = isPeer ? await answer(isMember ? question : onlySecret(question)) : undefined
    enter(() => {
      if (reply !== undefined) send(link, JSON.stringify(reply))
      link.close()
    })
  }
}

/** Removes the type that would be answered in place of `secret`. Undefined for any other question. */
function onlySecret(question: unknown): Fields | undefined {
  const fields = (question ?? {}) as Fields
  return fields['prefers'] === 'secret' ? { ...fields, type: 'secret' } : undefined
}

/** Collects the input of a link, and closes the link if there is too much. */
class BoundedInput {
  readonly #link: PeerLink
  readonly #lengthMax: number
  #bytes = Buffer.alloc(0)

  constructor(link: PeerLink, lengthMax: number) {
    this.#link = link
    this.#lengthMax = lengthMax
  }

  get text(): string {
    return this.#bytes.toString()
  }

  add(bytes: Uint8Array, start: number, end: number): void {
    if (this.#bytes.length + end - start > this.#lengthMax) this.#link.close()
    else this.#bytes = Buffer.concat([this.#bytes, bytes.subarray(start, end)])
  }
}

function send(link: PeerLink, text: string): void {
  const bytes = Buffer.from(text)
  link.write(bytes, 0, bytes.length)
}

function objectOf(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(text)
  return typeof value === 'object' && value !== null ? { ...value } : undefined
}
