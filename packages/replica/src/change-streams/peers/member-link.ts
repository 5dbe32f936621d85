/**
 * A connection on which one replica asks another one of its group about retained changes, digests or the next leader.
 *
 *     frame    = int length · (question | answer)
 *     question = long serverId · byte type · the record of the type · boolean true: the sender can enforce grants
 *     answer   = byte status · the record of the type, if the status is `ok`
 *
 * 1. One question is in flight at a time.
 * 2. Only a member gets an answer, and only under the ID that its credentials allow.
 * 3. A member that cannot enforce grants gets no answer. Its release is too old, and the engine reports that.
 */
import type {
  Appointment,
  Dialling,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import type { Codec } from '@quorate/protocol/jute/codec'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { PeerDriver, ServerDriver } from '../../composition/server-driver.ts'
import { FrameSplitter } from '../../front/frame-splitter.ts'

export interface QuestionType<Question, Answer> {
  readonly id: number
  readonly question: Codec<Question>
  readonly answer: Codec<Answer>
}

/** `none`: the member does not have what was asked for. `unavailable`: it is down, silent or not ready, or is not a Quorate server. */
export type NoAnswer = 'none' | 'unavailable'

const Status = { ok: 0, none: 1, unavailable: 2 } as const

const questionBytesMax = 65_536
/** An answer holds at least one whole transaction. */
const answerBytesMax = 268_435_456
/** The asking member closes a link when it has no more questions, so this is only for one that has vanished. */
const idleMsMax = 30_000
/** At this limit, the link that was released first is closed at once. */
const releasedMax = 64

export interface MemberLinkParts {
  readonly serverId: number
  readonly driver: Pick<ServerDriver, 'after' | 'monotonicMs'>
  readonly dial: NonNullable<PeerDriver['dialChanges']>
  /** The links that only wait for their last answer; see {@link MemberLink.release}. */
  readonly released: Set<MemberLink>
}

/** The asking end. It connects with the first question. */
export class MemberLink implements PeerLinkListener {
  readonly memberId: number
  readonly #parts: MemberLinkParts
  readonly #splitter = new FrameSplitter(answerBytesMax)
  #dialling: Dialling | undefined
  #link: PeerLink | undefined
  #answered: ((frame: JuteReader | undefined) => void) | undefined
  #silence: Appointment | undefined
  #hasReceived = false
  #hasTimedOut = false
  #isClosed = false

  constructor(parts: MemberLinkParts, memberId: number) {
    this.#parts = parts
    this.memberId = memberId
  }

  /** Whether the last question failed without a connection, or for lack of any answer in time. */
  get isUnreachable(): boolean {
    return this.#link === undefined || this.#hasTimedOut
  }

  /**
   * Calls `done` later, unless the link is closed or released first. It gives up when no bytes have arrived for `silenceMsMax`.
   * Buffers in the answer are valid only during that call.
   */
  ask<Question, Answer extends object>(
    type: QuestionType<Question, Answer>,
    question: Question,
    silenceMsMax: number,
    done: (answer: Answer | NoAnswer) => void,
  ): void {
    this.#answered = (frame) => done(frame === undefined ? 'unavailable' : readAnswer(type, frame))
    this.#watch(this.#isClosed ? 0 : silenceMsMax)
    const send = (link: PeerLink): void =>
      sendFrame(link, (out) => {
        out.writeLong(this.#parts.serverId)
        out.writeByte(type.id)
        type.question.encode(out, question)
        out.writeBoolean(true)
      })
    if (this.#isClosed) return
    if (this.#link !== undefined) return send(this.#link)
    this.#dialling = this.#parts.dial(this.memberId, {
      opened: (link) => {
        this.#link = link
        send(link)
        return this
      },
      failed: () => this.closed(),
    })
  }

  /** Closes the link once its question has ended, because a member logs a warning if a TLS handshake is cut short. */
  release(): void {
    const { released } = this.#parts
    if (this.#answered === undefined) return this.close()
    if (released.size === releasedMax) released.values().next().value!.close()
    released.add(this)
    this.#answered = () => this.close()
  }

  close(): void {
    this.#parts.released.delete(this)
    this.#answered = undefined
    this.#silence?.cancel()
    if (this.#isClosed) return
    this.#isClosed = true
    if (this.#link === undefined) this.#dialling?.cancel()
    else this.#link.close()
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    this.#hasReceived = true
    const problem = this.#splitter.take(bytes, start, end, (frame, from, to) => {
      const answered = this.#answered
      this.#answered = undefined
      this.#silence?.cancel()
      answered?.(new JuteReader(frame, from, to))
      return true
    })
    if (problem !== undefined) this.closed()
  }

  drained(): void {}

  closed(): void {
    const answered = this.#answered
    this.close()
    answered?.(undefined)
  }

  #watch(silenceMsMax: number): void {
    this.#hasReceived = false
    this.#silence = this.#parts.driver.after(silenceMsMax, () => {
      if (this.#hasReceived) return this.#watch(silenceMsMax)
      this.#hasTimedOut = true
      this.closed()
    })
  }
}

/** Answers questions of one type. `done` is called once, possibly at once. */
export interface Answerer {
  readonly id: number
  /** @throws JuteError if the question is malformed */
  answer(question: JuteReader, done: (write: (out: JuteWriter) => void) => void): void
}

export function answererOf<Question, Answer extends object>(
  type: QuestionType<Question, Answer>,
  answer: (question: Question, done: (answer: Answer | NoAnswer) => void) => void,
): Answerer {
  return {
    id: type.id,
    answer: (reader, done) =>
      answer(type.question.decode(reader), (result) =>
        done((out) => {
          out.writeByte(typeof result === 'string' ? Status[result] : Status.ok)
          if (typeof result !== 'string') type.answer.encode(out, result)
        }),
      ),
  }
}

export interface ServedLinkParts {
  readonly driver: Pick<ServerDriver, 'after'>
  readonly answerers: readonly Answerer[]
  readonly isMember: (serverId: number) => boolean
  readonly ended: (link: ServedLink) => void
}

/** The answering end. */
export class ServedLink implements PeerLinkListener {
  readonly #link: PeerLink
  readonly #parts: ServedLinkParts
  readonly #splitter = new FrameSplitter(questionBytesMax)
  #idle: Appointment
  #isAnswering = false
  #isClosed = false

  constructor(link: PeerLink, parts: ServedLinkParts) {
    this.#link = link
    this.#parts = parts
    this.#idle = parts.driver.after(idleMsMax, () => this.close())
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    try {
      const problem = this.#splitter.take(bytes, start, end, (frame, from, to) => {
        this.#answer(new JuteReader(frame, from, to))
        return !this.#isClosed
      })
      if (problem !== undefined) this.close()
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.close()
    }
  }

  drained(): void {}

  closed(): void {
    this.#isClosed = true
    this.#idle.cancel()
    this.#parts.ended(this)
  }

  close(): void {
    if (this.#isClosed) return
    this.closed()
    this.#link.close()
  }

  #answer(question: JuteReader): void {
    const { driver, answerers, isMember } = this.#parts
    const link = this.#link
    const serverId = question.readLong()
    const isAllowed = isMember(serverId) && link.mayClaim(serverId)
    const isEarly = this.#isAnswering || link.queuedBytes > answerBytesMax / 16
    if (!isAllowed || isEarly || this.#isClosed) return this.close()
    this.#idle.cancel()
    this.#idle = driver.after(idleMsMax, () => this.close())
    const id = question.readByte()
    const answerer = answerers.find((it) => it.id === id)
    if (answerer === undefined) return sendFrame(link, (out) => out.writeByte(Status.none))
    this.#isAnswering = true
    answerer.answer(question, (write) => {
      this.#isAnswering = false
      if (question.remaining === 0) this.close()
      if (!this.#isClosed) sendFrame(link, write)
    })
  }
}

function sendFrame(link: PeerLink, write: (out: JuteWriter) => void): void {
  const out = new JuteWriter()
  out.reserve(4)
  write(out)
  writeInt32(out.bytes, 0, out.position - 4)
  link.write(out.bytes, 0, out.position)
}

function readAnswer<Answer>(
  { answer }: { readonly answer: Codec<Answer> },
  frame: JuteReader,
): Answer | NoAnswer {
  try {
    const status = frame.readByte()
    if (status === Status.ok) return answer.decode(frame)
    return status === Status.none ? 'none' : 'unavailable'
  } catch (error) {
    if (error instanceof JuteError) return 'unavailable'
    throw error
  }
}
