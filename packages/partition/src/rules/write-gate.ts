/**
 * Decides whether a client's write may reach the preparer.
 *
 * 1. A write is admitted only from the session's current generation, and only to units that are active after all proposals in flight.
 * 2. After a refusal that the gateway retries, every later write with the same lane token is refused too, so none overtakes the retry.
 * 3. Only the root group creates and deletes a unit's top node.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { LaneClaim } from '@quorate/replica/group/leader-rules'
import { RequestCheck } from '@quorate/tree/prepare/request-check'
import type { RequestContext } from '@quorate/tree/prepare/request-context'
import { isCreate, nextOperation, WriteRequest } from '@quorate/tree/prepare/write-request'
import { LaneError } from '../model/commands.ts'
import { rootGroup } from '../model/records.ts'
import { UnitFinder } from '../model/unit-finder.ts'
import type { TermState } from './commands/draft.ts'
import { newSession } from './commands/session-commands.ts'
import { attachmentKey, copyKey, sessionKey, writesStoppedKey } from './control-keys.ts'
import { limitedPath } from './unit-pins.ts'

/** Beyond this, the oldest is forgotten. A token matters only until the writes that were pipelined after the refusal have arrived. */
const poisonedTokensMax = 65_536

export interface GatedWrite {
  readonly session: SessionId
  readonly claim: LaneClaim
  readonly type: number
  readonly context: RequestContext
}

export class WriteGate {
  readonly #term: TermState
  readonly #isRoot: boolean
  readonly #finder: UnitFinder
  readonly #sessionKeyOf = rememberingLast((id: SessionId) => sessionKey(formatSessionId(id)))
  readonly #attachmentKeyOf = rememberingLast((id: SessionId) => attachmentKey(formatSessionId(id)))
  readonly #copyKeyOf = rememberingLast(copyKey)
  readonly #request = new WriteRequest()
  readonly #check = new RequestCheck()
  readonly #poisonedTokens = new Set<string>()
  /** Of the write that is being checked. */
  #deletesTop = false

  constructor(term: TermState) {
    this.#term = term
    this.#isRoot = term.group === rootGroup
    this.#finder = new UnitFinder(term.patterns)
  }

  /** @throws JuteError when the bytes are no such request */
  admit(write: GatedWrite, reader: JuteReader): number {
    const { session, claim, type } = write
    const sessionError = this.sessionError(session, claim)
    if (sessionError !== ErrorCode.Ok || type === OpCode.reconfig) return sessionError
    const start = reader.position
    this.#deletesTop = false
    const err = type === OpCode.multi ? this.#multiError(reader) : this.#singleError(type, reader)
    if (err === undefined) return ErrorCode.Ok
    if (err === LaneError.retry || this.isHeld(claim)) return this.poison(claim, LaneError.retry)
    if (this.#term.table.get(writesStoppedKey)) return ErrorCode.NotReadOnly
    if (err !== ErrorCode.Ok || !this.#deletesTop) return err
    reader.reset(reader.bytes, start, reader.end)
    // A tryRemove has no effect where a delete would fail.
    const tried = type === OpCode.tryRemove ? OpCode.delete : type
    const wouldFail =
      this.#term.leader.preparer.dryRun(tried, reader, write.context) !== ErrorCode.Ok
    return wouldFail ? ErrorCode.Ok : this.poison(claim, LaneError.mustReturn)
  }

  sessionError(session: SessionId, { generation }: LaneClaim): number {
    const { table } = this.#term
    if (this.#isRoot) {
      const record = table.get(this.#sessionKeyOf(session)) ?? newSession
      if (record.generation !== generation) return ErrorCode.SessionMoved
      return record.closingAt === undefined ? ErrorCode.Ok : ErrorCode.SessionExpired
    }
    const record = table.get(this.#attachmentKeyOf(session))
    if (record === undefined) return ErrorCode.SessionExpired
    if (record.generation !== generation) return ErrorCode.SessionMoved
    return record.isBlocked === true ? ErrorCode.SessionExpired : ErrorCode.Ok
  }

  /** Whether the lane's writes have to be retried, whatever they are. */
  isHeld({ token }: LaneClaim): boolean {
    return this.#poisonedTokens.has(token) || this.#term.pause.current !== undefined
  }

  /** Returns `err`. */
  poison({ token }: LaneClaim, err: number): number {
    const tokens = this.#poisonedTokens
    if (tokens.add(token).size > poisonedTokensMax) tokens.delete(tokens.values().next().value!)
    return err
  }

  isWritable(path: string): boolean {
    const unit = this.#term.patterns.unitOf(path)
    return unit === undefined ? this.#isRoot : this.#isActive(unit)
  }

  #isActive(unit: string): boolean {
    const copy = this.#term.table.get(this.#copyKeyOf(unit))
    return copy === undefined ? this.#isRoot : copy.state === 'active'
  }

  /** Undefined for a learner's fence: a delete of `/`, which always fails. */
  #singleError(type: number, reader: JuteReader): number | undefined {
    this.#request.read(type, reader)
    const unit = this.#finder.unitOf(
      this.#request.bytes,
      this.#request.pathStart,
      this.#request.pathEnd,
    )
    // The other rules concern only top nodes and paths outside the units.
    if (unit !== undefined && !this.#finder.isTopNode)
      return this.#isActive(unit) ? ErrorCode.Ok : LaneError.retry
    const path = this.#path()
    if (type === OpCode.delete && path === '/') return undefined
    return this.#createsExistingStub(path) ? ErrorCode.Ok : this.#operationError(path)
  }

  #multiError(reader: JuteReader): number {
    const start = reader.position
    const count = this.#check.multiCount(reader)
    reader.reset(reader.bytes, start, reader.end)
    for (let i = 0; i < count; i++) {
      this.#request.readMultiOp(nextOperation(reader)!, reader)
      const path = this.#path()
      if (i === 0 && this.#createsExistingStub(path)) break
      const err = this.#operationError(path)
      if (err !== ErrorCode.Ok) return err
    }
    return ErrorCode.Ok
  }

  /** Such a create is certain to fail, because the root group has the top node of every unit that is not active in it. */
  #createsExistingStub(path: string): boolean {
    const { type, keeperType, isSequential } = this.#request
    if (!this.#isRoot || !isCreate(type) || isSequential || keeperType !== 0) return false
    return this.#term.patterns.unitOf(path) === path && !this.#isActive(path)
  }

  #operationError(path: string): number {
    const { patterns } = this.#term
    const { type, keeperType, isSequential } = this.#request
    // Compatibility: a subtree above the units may span groups, which cannot remove it atomically.
    if (keeperType === OpCode.removeRecursive && patterns.isAboveUnits(path))
      return ErrorCode.Unimplemented
    // A sequential node's name is not known yet, but its parent's is.
    const known = isCreate(type) && isSequential ? path.slice(0, path.lastIndexOf('/')) : path
    const unit = patterns.unitOf(known)
    if (unit === undefined) {
      const limited = isCreate(type) ? limitedPath(known) : undefined
      const isQuotaAboveUnits = limited !== undefined && patterns.isAboveUnits(limited)
      return this.#isRoot && !isQuotaAboveUnits ? ErrorCode.Ok : ErrorCode.BadArguments
    }
    if (!this.#isActive(unit)) return LaneError.retry
    if (type === OpCode.delete && path === unit && !this.#isRoot) this.#deletesTop = true
    return ErrorCode.Ok
  }

  #path(): string {
    const { bytes, pathStart, pathEnd } = this.#request
    return utf8Decode(bytes, pathStart, pathEnd)
  }
}

/** Pipelined writes share their session and their unit. Building and hashing a key costs more than the rest of the check. */
function rememberingLast<Input, Output>(make: (input: Input) => Output): (input: Input) => Output {
  let last: { readonly input: Input; readonly output: Output } | undefined
  return (input) => {
    if (last === undefined || last.input !== input) last = { input, output: make(input) }
    return last.output
  }
}
