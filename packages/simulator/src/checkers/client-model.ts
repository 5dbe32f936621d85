/**
 * A model of one real client. From the client's calls and the messages on its connections, it derives what the client must report to its
 * caller. {@link ClientPromises} lists the rules. Methods return a description of the violation when one is broken.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { watchKind } from '../client/client-watches.ts'
import { describe, isWrite, type Operation, type Outcome } from '../client/operation.ts'
import type {
  Called,
  ChangeReported,
  ClientOpened,
  Connected,
  Dialled,
  Invoked,
  Notified,
  Refused,
  Replied,
  Returned,
  StateReported,
} from '../history/observation.ts'
import { usPerMs } from '../world.ts'
import { ephemeralsMade, outcomeProblem } from './call-outcome.ts'
import { WatchListeners } from './watch-listeners.ts'

/** After this many connections are lost with a call in flight, the client assumes that the call is the cause and fails it. */
const lossesMax = 5

interface Call {
  readonly called: Called
  readonly atUs: number
  /** The call's operation as text, for comparison. */
  readonly key: string
  /** The request was sent on the current connection and has no reply yet. */
  isInFlight: boolean
  /** The request was sent at some time. */
  wasSent: boolean
  /** The request was sent and its outcome is unknown: even the last server that the client asked did not know. */
  isInDoubt: boolean
  /** The write was not applied, but a later one was. The client does not resend it, because that would reorder the two. */
  isOvertaken: boolean
  isSettled: boolean
  /** How many connections were lost while the request was in flight. */
  lossCount: number
}

/** Something that the client must report to its caller, in order. The listeners of one change may be called in any order. */
type Due =
  | { readonly type: 'return'; readonly call: Call; readonly reply: Replied }
  | { readonly type: 'state'; readonly state: string }
  | {
      readonly type: 'change'
      readonly told: Notified
      readonly listeners: Set<number | undefined>
    }

/** A host's clock runs at most 0.5% fast or slow. */
const clockTolerance = 0.01
/** The longest pause of a process, plus the time that it needs to resume. */
const latenessMs = 5_000

export class ClientModel {
  readonly #client: string
  readonly #servers: readonly string[]
  readonly #calls = new Map<number, Call>()
  readonly #sentByXid = new Map<number, Call>()
  /** Writes that were in flight on an earlier connection. */
  readonly #lostByXid = new Map<number, Call>()
  readonly #watches = new WatchListeners()
  /** The number of consecutive replies in which a server did not know the outcome of a write. */
  #unknownCount = 0
  /** What the client must still report to its caller, in order. */
  readonly #due: Due[] = []
  /** Calls whose results pass through a chain of several promises, and so may be returned out of order. */
  readonly #dueLater = new Map<Call, Replied>()
  #dueAtUs = 0
  #timeoutMs: number
  #hasSession = false
  /** A read-only server created the session. Other servers do not know it, so it can be lost without any server reporting its expiry. */
  #isProvisional = false
  /** The session has been granted, but no login has completed on it, so the caller knows nothing of it. */
  #isUnused = false
  #isConnected = false
  /** An `addAuth` has succeeded, so each later connection begins with a login. */
  #hasLogin = false
  /** A server has granted the session since the last completed login. */
  #awaitsLogin = false
  /** Whether the server of the latest connection records the outcomes of writes. A read-only server does not. */
  #recordsOutcomes = true
  #isRefused = false
  #isOver = false
  #overAtUs = 0
  /** A call was abandoned at a point that the checker cannot observe, so later messages can no longer be matched to calls. */
  #isUntracked = false
  #hasWatchesToSet = false
  /** The client has received every event up to this zxid. An event's own zxid does not count, as its transaction may cause more. */
  #completeZxid: Zxid = 0
  /** Includes those of the session that queries outcomes after an expiry. */
  #connectionCount = 0
  #lastServer: string | undefined
  /** Whether the last dial was made while another connection was open. */
  #wasLastDialBeside = false
  #heardAtUs: number
  #lostAtUs: number | undefined

  constructor({ client, servers, timeoutMs }: ClientOpened, atUs: number) {
    this.#client = client
    this.#servers = servers
    this.#timeoutMs = timeoutMs
    this.#heardAtUs = atUs
  }

  get hasOpenCalls(): boolean {
    return [...this.#calls.values()].some(({ isSettled }) => !isSettled)
  }

  dialled({ server, busyServers = [] }: Dialled, atUs: number): string | undefined {
    // A client that is connected dials only the other servers.
    const choiceCount = this.#servers.length - Math.min(1, this.#connectionCount)
    const isAnotherFree = this.#servers.some((it) => it !== server && !busyServers.includes(it))
    const again = server === this.#lastServer && choiceCount > 1 && isAnotherFree
    this.#lastServer = server
    this.#wasLastDialBeside = this.#connectionCount > 0
    if (again) return this.#says(`connects to ${server} twice in a row`)
    // A client that is already connected dials only to look for a server that is not read-only.
    if (this.#isOver || this.#isConnected) return undefined
    // The limit is generous: the client counts a partial reply as activity, and disconnects only 2/3 of the timeout after it.
    const silentMs = (atUs - this.#heardAtUs) / usPerMs
    return this.#hasSession && silentMs > this.#timeoutMs * 2 * (1 + clockTolerance)
      ? this.#says(
          `connects to ${server} after ${silentMs} ms of silence instead of giving up its session`,
        )
      : undefined
  }

  called(called: Called, atUs: number): void {
    const state = {
      isInFlight: false,
      wasSent: false,
      isInDoubt: false,
      isOvertaken: false,
      isSettled: false,
      lossCount: 0,
    }
    this.#calls.set(called.call, { called, atUs, key: describe(called.operation), ...state })
  }

  connected({ timeoutMs, isReadOnly = false }: Connected, atUs: number): void {
    this.#connectionCount++
    // After expiry, the client opens another session to query the outcomes of its last writes. The caller is not notified of it.
    if (this.#isOver) return
    if (!this.#awaitsLogin || !this.#hasSession || this.#isProvisional) this.#heardAtUs = atUs
    this.#recordsOutcomes = !isReadOnly
    this.#isProvisional = isReadOnly && (this.#isProvisional || !this.#hasSession)
    this.#timeoutMs = timeoutMs
    this.#isUnused ||= !this.#hasSession
    this.#hasSession = true
    if (this.#hasLogin) this.#awaitsLogin = true
    else this.#established(atUs)
  }

  loggedIn(atUs: number): void {
    if (this.#awaitsLogin && !this.#isOver) this.#established(atUs)
  }

  heartbeatReceived(atUs: number): void {
    if (this.#isConnected) this.#heardAtUs = atUs
  }

  #established(atUs: number): void {
    this.#awaitsLogin = false
    this.#isUnused = false
    this.#isConnected = true
    this.#heardAtUs = atUs
    this.#hasWatchesToSet = Object.values(this.#watches.lists()).some(({ length }) => length > 0)
    this.#owe({ type: 'state', state: 'connected' }, atUs)
  }

  /** A read-only server does not know sessions created since it was partitioned, so its refusal is not final. */
  refused({ isReadOnly }: Refused, atUs: number): void {
    if (this.#isOver || isReadOnly) return
    this.#isRefused = true
    this.#owe({ type: 'state', state: 'expired' }, atUs)
  }

  disconnected(atUs: number): void {
    this.#connectionCount--
    // The server that has just been lost was in use after that dial.
    if (this.#wasLastDialBeside) this.#lastServer = undefined
    if (this.#awaitsLogin) return
    this.#isConnected = false
    this.#lostAtUs = atUs
    for (const call of this.#calls.values()) {
      if (call.isInFlight) call.lossCount++
      call.isInFlight = false
    }
    for (const [xid, call] of this.#sentByXid) {
      if (!isWrite(call.called.operation) || call.isSettled) continue
      this.#lostByXid.set(xid, call)
      if (!this.#recordsOutcomes) call.isInDoubt = true
    }
    this.#sentByXid.clear()
    if (!this.#isClosing && !this.#isOver) this.#owe({ type: 'state', state: 'disconnected' }, atUs)
  }

  invoked({ operation, xid }: Invoked): string | undefined {
    if (operation.type === 'ping') return undefined
    if (this.#isOver)
      return operation.type === 'outcomes' || operation.type === 'closeSession'
        ? undefined
        : this.#says(`sends ${describe(operation)} although its session has ended`)
    if (this.#awaitsLogin) return this.#says(`sends ${describe(operation)} before it has logged in`)
    if (this.#hasWatchesToSet) {
      this.#hasWatchesToSet = false
      if (!this.#isUntracked) return this.#watchesProblem(operation)
    }
    if (operation.type === 'setWatches' || operation.type === 'outcomes' || this.#isUntracked)
      return undefined
    const key = describe(operation)
    const call = this.#waitingCall(key)
    if (call === undefined) return this.#says(`sends ${key}, which no call requested`)
    if (call.wasSent && isWrite(operation)) return this.#says(`sends ${key} a second time`)
    call.isInFlight = true
    call.wasSent = true
    this.#sentByXid.set(xid, call)
    return undefined
  }

  replied(reply: Replied, atUs: number): void {
    this.#heard(reply.zxid, atUs)
    this.#outcomesReceived(reply, atUs)
    // If the server rejects the query, all lost writes are in doubt.
    if (reply.operation?.type === 'outcomes' && reply.err !== ErrorCode.Ok)
      for (const call of this.#lostByXid.values()) call.isInDoubt = true
    const call = this.#sentByXid.get(reply.xid)
    if (call === undefined) return
    this.#sentByXid.delete(reply.xid)
    call.isInFlight = false
    const { operation, call: number } = call.called
    const kind = watchKind(operation, reply.err === ErrorCode.Ok)
    const isWatched =
      reply.err === ErrorCode.Ok || (kind === 'exist' && reply.err === ErrorCode.NoNode)
    if (kind !== undefined && isWatched && 'path' in operation)
      this.#watches.add(kind, operation.path, number)
    if (call.isSettled) this.#calls.delete(number)
    else this.#oweReturn(call, reply, atUs)
  }

  /** The client queries one server after another, until one knows all outcomes or it has made as many queries as there are servers. */
  #outcomesReceived(reply: Replied, atUs: number): void {
    const { outcomes = [] } = reply.answer
    if (this.#isOver) {
      for (const outcome of outcomes) this.#lastOutcomeReceived(reply, outcome, atUs)
      return
    }
    const hasUnknown = outcomes.some(({ state }) => state === 'unknown')
    if (hasUnknown && ++this.#unknownCount < this.#servers.length) return
    if (outcomes.length > 0) this.#unknownCount = 0
    // Servers omit writes that failed with BadArguments, such as an invalid reconfiguration, so one may be missing before applied ones.
    const lastApplied = outcomes.findLastIndex(({ state }) => state === 'applied')
    for (const [at, outcome] of outcomes.entries()) {
      const call = this.#lostByXid.get(outcome.xid)
      if (call !== undefined) call.isOvertaken = at < lastApplied
      this.#outcomeReceived(reply, outcome, atUs)
    }
  }

  #outcomeReceived(reply: Replied, outcome: Outcome, atUs: number): void {
    const call = this.#lostByXid.get(outcome.xid)
    this.#lostByXid.delete(outcome.xid)
    if (call === undefined || call.isSettled) return
    if (outcome.state === 'unknown') call.isInDoubt = true
    else if (outcome.state === 'neverApplied') call.wasSent = false
    else this.#oweReturn(call, { ...reply, ...outcome }, atUs)
  }

  /** Handles the outcome of a write from an expired session. Nothing is resent, and any ephemeral nodes that it created are gone. */
  #lastOutcomeReceived(reply: Replied, outcome: Outcome, atUs: number): void {
    const call = this.#lostByXid.get(outcome.xid)
    if (call === undefined || call.isSettled || outcome.state === 'undecided') return
    if (outcome.state === 'unknown') {
      call.isInDoubt = true
      return
    }
    this.#lostByXid.delete(outcome.xid)
    const made =
      outcome.state === 'applied' ? ephemeralsMade(call.called.operation, outcome) : 'none'
    if (outcome.state === 'neverApplied' || made === 'all') call.wasSent = false
    else if (made === 'some') call.isInDoubt = true
    else this.#oweReturn(call, { ...reply, ...outcome }, atUs)
  }

  #oweReturn(call: Call, reply: Replied, atUs: number): void {
    const { type } = call.called.operation
    if (type === 'multi' || type === 'closeSession') {
      this.#dueLater.set(call, reply)
      this.#dueAtUs = atUs
    } else this.#owe({ type: 'return', call, reply }, atUs)
  }

  notified(told: Notified, atUs: number): void {
    this.#heard(told.zxid - 1, atUs)
    if (this.#isUntracked) return
    const calls = this.#watches.fire(told.event, told.path)
    if (calls.size > 0)
      this.#owe({ type: 'change', told, listeners: new Set([undefined, ...calls]) }, atUs)
  }

  changeTold({ call, event, path, zxid }: ChangeReported): string | undefined {
    // Events that arrived before tracking stopped are still due.
    if (this.#isUntracked && !this.#due.some(({ type }) => type === 'change')) return undefined
    const [due] = this.#due
    const what = `reports ${event} ${path} at ${zxid}`
    if (due?.type !== 'change') return this.#says(`${what}, but ${describeDue(due)} is due`)
    const { told, listeners } = due
    const isRight =
      told.event === event &&
      told.path === path &&
      (told.zxid > 0 ? told.zxid : undefined) === zxid &&
      listeners.delete(call)
    if (listeners.size === 0) this.#due.shift()
    return isRight
      ? undefined
      : this.#says(`${what} by call ${call}, but ${describeDue(due)} is due`)
  }

  returned(returned: Returned, atUs: number): string | undefined {
    const call = this.#calls.get(returned.call)
    if (call === undefined || call.isSettled)
      return this.#says(`call ${returned.call} returns, but it is not pending`)
    // A process that resumes after a pause runs its timers first, and reads the reply only afterwards.
    const isGivenUp =
      returned.code === 'OperationTimeout' ||
      returned.code === 'Aborted' ||
      (returned.code === 'SessionExpired' && this.#isOver && this.#hasAskedLongEnough(atUs))
    const isLate = isGivenUp && atUs === this.#dueAtUs
    const reply = this.#replyDue(call, isLate)
    if (typeof reply === 'string') return reply
    call.isSettled = true
    if (!call.isInFlight) this.#calls.delete(returned.call)
    if (call.called.operation.type === 'auth' && returned.code === 'Ok') this.#hasLogin = true
    if (call.called.operation.type === 'auth' || this.#isUntracked) return undefined
    const problem =
      reply === undefined || isLate
        ? this.#unansweredProblem(call, returned, atUs)
        : outcomeProblem(reply, returned)
    // The request may be buffered but not yet sent, so it may still appear on the wire.
    if (reply === undefined && this.#isConnected && !call.isInFlight) this.#isUntracked = true
    return problem === undefined
      ? undefined
      : this.#says(`${describe(call.called.operation)} returns ${returned.code}: ${problem}`)
  }

  stateTold({ state }: StateReported, atUs: number): string | undefined {
    if (state === 'connecting') return undefined
    if (state === 'idle') return this.#madeIdle(atUs)
    const [due] = this.#due
    if (due?.type === 'state' && due.state === state) {
      this.#due.shift()
      this.#isOver = state === 'expired'
      this.#overAtUs = atUs
      return undefined
    }
    if (state === 'closed' && this.#isClosing) {
      this.#isOver = true
      return undefined
    }
    // While a closing client lets its calls finish, it still reports connection changes and reconnects.
    if (state === 'disconnected' && this.#isClosing && !this.#isConnected) return undefined
    if (state !== 'expired')
      return this.#says(`wrongly reports the state ${state}; ${describeDue(due)} is due`)
    this.#isOver = true
    this.#overAtUs = atUs
    return this.#givenUpProblem(atUs)
  }

  /** Losing a provisional or unused session is not an expiry: the client becomes idle, and the next call requests a new session. */
  #madeIdle(atUs: number): string | undefined {
    if (!this.#hasSession) return undefined
    const problem = this.#idleProblem(atUs)
    this.#hasSession = false
    this.#isProvisional = false
    return problem
  }

  #idleProblem(atUs: number): string | undefined {
    if (this.#isUnused) return undefined
    return this.#isProvisional
      ? this.#givenUpProblem(atUs)
      : this.#says('reports that it is idle, but it has a session')
  }

  #givenUpProblem(atUs: number): string | undefined {
    const silentMs = (atUs - this.#heardAtUs) / usPerMs
    const leastMs = (this.#timeoutMs * 4 * (1 - clockTolerance)) / 3 - 1
    if (this.#hasSession && !this.#isConnected && silentMs >= leastMs) return undefined
    return this.#says(
      `gives up its session after ${silentMs} ms; the timeout is ${this.#timeoutMs} ms`,
    )
  }

  /** Finds anything that the client failed to report during the simulator event in which it learned of it. */
  late(atUs: number): string | undefined {
    if (this.#isUntracked || atUs <= this.#dueAtUs) return undefined
    const [first] = this.#due
    if (first !== undefined) return this.#says(`does not report ${describeDue(first)}`)
    const [later] = this.#dueLater.keys()
    return later === undefined
      ? undefined
      : this.#says(`does not settle call ${later.called.call}, which was answered`)
  }

  /** Finds a call that is pending long after its deadline, or a silent session that the client should have given up. */
  overdue(atUs: number): string | undefined {
    for (const { called, atUs: calledAtUs, isSettled } of this.#calls.values()) {
      const { deadlineMs = Infinity, abortMs = Infinity } = called
      const limitMs = Math.min(deadlineMs, abortMs)
      if (!isSettled && atUs - calledAtUs > (limitMs + latenessMs) * usPerMs)
        return this.#says(`call ${called.call} has not returned after its ${limitMs} ms`)
    }
    const silentMs = (atUs - this.#heardAtUs) / usPerMs
    const isLost = this.#hasSession && !this.#isConnected && !this.#isOver && !this.#isRefused
    return isLost && silentMs > (this.#timeoutMs * 4) / 3 + this.#timeoutMs + latenessMs
      ? this.#says(`does not give up its session after ${silentMs} ms`)
      : undefined
  }

  get #isClosing(): boolean {
    return [...this.#calls.values()].some(({ called }) => called.operation.type === 'closeSession')
  }

  #waitingCall(key: string): Call | undefined {
    for (const call of this.#calls.values())
      if (!call.isInFlight && !call.isSettled && call.key === key) return call
    return undefined
  }

  #owe(due: Due, atUs: number): void {
    this.#due.push(due)
    this.#dueAtUs = atUs
  }

  #heard(completeZxid: Zxid, atUs: number): void {
    this.#heardAtUs = atUs
    if (completeZxid > this.#completeZxid) this.#completeZxid = completeZxid
  }

  /** The reply that the call must return, or a violation if the client had to report something else first. `isLate` waives the order. */
  #replyDue(call: Call, isLate: boolean): Replied | string | undefined {
    const later = this.#dueLater.get(call)
    if (later !== undefined) {
      this.#dueLater.delete(call)
      return later
    }
    const at = this.#due.findIndex((due) => due.type === 'return' && due.call === call)
    const due = this.#due[at]
    if (due?.type !== 'return') return undefined
    if (at > 0 && !this.#isUntracked && !isLate)
      return this.#says(`call ${call.called.call} returns before ${describeDue(this.#due[0])}`)
    this.#due.splice(at, 1)
    return due.reply
  }

  #unansweredProblem(
    { called, atUs: calledAtUs, isInFlight, wasSent, isInDoubt, isOvertaken, lossCount }: Call,
    { code, applied }: Returned,
    atUs: number,
  ): string | undefined {
    const { operation } = called
    if (operation.type === 'closeSession') return code === 'Ok' ? undefined : 'close must not fail'
    if (wasSent && isWrite(operation) && applied === 'no')
      return 'it was sent, so its outcome is unknown'
    switch (code) {
      case 'OperationTimeout':
        return earlyProblem(called.deadlineMs, atUs - calledAtUs)
      case 'Aborted':
        return earlyProblem(called.abortMs, atUs - calledAtUs)
      case 'ConnectionLoss':
        if (isInFlight) return 'its connection is still open'
        if (isInDoubt || !this.#hasSession || this.#isClosing) return undefined
        // If the server records no outcomes, the client also fails a write that it was just about to send there.
        if (!this.#recordsOutcomes && applied === 'no' && atUs === this.#lostAtUs) return undefined
        if (lossCount >= lossesMax || (isOvertaken && !wasSent)) return undefined
        return wasSent ? 'the next server can be asked' : 'it can be sent on the next connection'
      case 'SessionExpired':
        if (!this.#isOver && !this.#isRefused) return 'the session is not lost'
        // A closing client stops querying outcomes earlier.
        return applied === 'no' || isInDoubt || this.#isClosing || this.#hasAskedLongEnough(atUs)
          ? undefined
          : 'the servers know its outcome'
      case 'Closed':
        return this.#isClosing || this.#isOver ? undefined : 'the client was not closed'
      default:
        return 'no server returned that error'
    }
  }

  #hasAskedLongEnough(atUs: number): boolean {
    return (atUs - this.#overAtUs) / usPerMs >= this.#timeoutMs * 2 * (1 - clockTolerance) - 1
  }

  #watchesProblem(operation: Operation): string | undefined {
    if (operation.type !== 'setWatches')
      return this.#says(`sends ${describe(operation)} on a connection without its watches`)
    const expected = sorted(this.#watches.lists())
    const sent = sorted(operation.watches)
    if (sent !== expected) return this.#says(`sets the watches ${sent}, but has ${expected}`)
    return operation.relativeZxid === this.#completeZxid
      ? undefined
      : this.#says(
          `sets its watches since ${operation.relativeZxid}; it has received all events up to ${this.#completeZxid}`,
        )
  }

  #says(text: string): string {
    return `${this.#client} ${text}`
  }
}

function earlyProblem(limitMs: number | undefined, elapsedUs: number): string | undefined {
  const elapsedMs = elapsedUs / usPerMs
  const isTime = limitMs !== undefined && elapsedMs >= limitMs * (1 - clockTolerance) - 1
  return isTime ? undefined : `${elapsedMs} ms of ${limitMs} have passed`
}

function describeDue(due: Due | undefined): string {
  switch (due?.type) {
    case 'return':
      return `the return of call ${due.call.called.call}`
    case 'state':
      return `the state ${due.state}`
    case 'change': {
      const { event, path, zxid } = due.told
      const listeners = [...due.listeners].map((call) => call ?? 'all').join(', ')
      return `the change ${event} ${path} at ${zxid} (listeners ${listeners})`
    }
    default:
      return 'nothing'
  }
}

function sorted(lists: object): string {
  return JSON.stringify(
    Object.entries(lists).map(([kind, paths]) => [kind, (paths as readonly string[]).toSorted()]),
  )
}
