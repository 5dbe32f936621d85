/** The log events that explain an expired session and a slow request. */
import { opName } from '@quorate/protocol/client/op-code'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import type { AnsweredRequest } from '@quorate/replica/monitoring/service-observer'
import type { LogLine } from '../../logging/server-log.ts'
import { type EventWindow, overlapMs, type StallEvent } from './server-events.ts'
import { lastContactOf, type Verdict } from './session-cause.ts'
import type { EndedSession } from './session-records.ts'

export interface SlowRequest extends AnsweredRequest {
  readonly answeredAtMs: number
  readonly logFields: Readonly<Record<string, unknown>>
}

const stageTexts = {
  queue: 'waiting behind earlier requests',
  fsync: "during this server's fsync of the transaction log",
  'event-loop': 'during a stall of this process',
  election: 'waiting for a leader, because this server had lost its leader or its quorum',
  commit: 'waiting for the commit, which needs the leader and the disks of a quorum',
}

export function expiryLine(
  ended: EndedSession,
  { cause, explanation, askServerId }: Verdict,
  { elections, stalls }: EventWindow,
): LogLine {
  const sessionId = formatSessionId(ended.id)
  const lastContactMs = lastContactOf(ended)
  const longestMs = (kind: StallEvent['kind']): number | undefined => {
    const found = stalls.filter((stall) => stall.kind === kind)
    return found.length === 0 ? undefined : Math.max(...found.map((it) => it.durationMs))
  }
  return {
    level: 'info',
    code: 'SESSION_EXPIRY_CAUSE',
    message: `Session ${sessionId} expired. ${explanation}`,
    fields: {
      sessionId,
      cause,
      timeoutMs: ended.timeoutMs,
      remote: ended.connection?.address,
      user: ended.connection?.user,
      lastContactAgoMs: lastContactMs === undefined ? undefined : ended.atMs - lastContactMs,
      askServerId,
      electionCause: elections.at(-1)?.cause,
      fsyncStallMs: longestMs('fsync'),
      eventLoopStallMs: longestMs('event-loop'),
    },
  }
}

/** The times of a request, on the monotonic clock. */
export type RequestTimes = Pick<SlowRequest, 'receivedAtMs' | 'submittedAtMs' | 'answeredAtMs'>

/** What a slow request has waited for. */
export interface Delays {
  readonly stage: keyof typeof stageTexts
  readonly durationMs: number
  readonly queueMs: number
  readonly commitMs: number
  readonly fsyncMs: number
  readonly stalledMs: number
}

/**
 * Names the stage that took the most time. An fsync or a stall is named if it covers at least half of the request. Otherwise any
 * election is named, however short, because the request also waited while the loss of the leader was being detected.
 */
export function delaysOf(
  request: RequestTimes,
  during: {
    readonly fsyncs: readonly StallEvent[]
    readonly pauses: readonly StallEvent[]
    readonly hasElection: boolean
  },
): Delays {
  const { receivedAtMs, answeredAtMs, submittedAtMs = answeredAtMs } = request
  const durationMs = answeredAtMs - receivedAtMs
  const queueMs = submittedAtMs - receivedAtMs
  const commitMs = answeredAtMs - submittedAtMs
  const fsyncMs = overlapMs(during.fsyncs, submittedAtMs, answeredAtMs)
  const stalledMs = overlapMs(during.pauses, receivedAtMs, answeredAtMs)
  let stage: keyof typeof stageTexts = queueMs > commitMs ? 'queue' : 'commit'
  // A blocking fsync also stalls the process, so it is checked first.
  if (2 * fsyncMs >= durationMs) stage = 'fsync'
  else if (2 * stalledMs >= durationMs) stage = 'event-loop'
  else if (during.hasElection) stage = 'election'
  return { stage, durationMs, queueMs, commitMs, fsyncMs, stalledMs }
}

/** @param count the slow requests that were answered together with this one, which was the slowest */
export function slowRequestLine(request: SlowRequest, count: number, delays: Delays): LogLine {
  const operation = opName(request.type) ?? String(request.type)
  return {
    level: 'warn',
    code: 'REQUEST_SLOW',
    message: `A request (${operation}) took ${delays.durationMs} ms, mostly ${stageTexts[delays.stage]}.`,
    fields: { ...request.logFields, operation, ...delays, count },
  }
}
