/**
 * The decisions of a group's leader during one term: commands, the write gate and the end of sessions.
 *
 * 1. Everything is decided against the state after the proposals in flight.
 * 2. Every command becomes one transaction, which carries its outcome. So a refusal is committed before anybody acts on it.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { LaneClaim, LeaderRules, PrepareTxn } from '@quorate/replica/group/leader-rules'
import { unlessMalformed } from '@quorate/replica/malformed-record'
import type { RequestContext } from '@quorate/tree/prepare/request-context'
import { decodeCall } from '../channel/call-codec.ts'
import { type CommandName, type Commands, LaneError } from '../model/commands.ts'
import { rootGroup } from '../model/records.ts'
import { argumentProblem, isCommand } from './commands/arguments.ts'
import { copyCommands } from './commands/copy-commands.ts'
import { type Deciders, Draft, Refused, type TermState } from './commands/draft.ts'
import { layoutCommands } from './commands/layout-commands.ts'
import { moveCommands } from './commands/move-commands.ts'
import { pauseCommands } from './commands/pause-commands.ts'
import {
  attachmentCommands,
  endIfReady,
  existingGroups,
  markClosing,
  ownsFrozenEphemeral,
  rootSessionCommands,
} from './commands/session-commands.ts'
import { sessionKey } from './control-keys.ts'
import { ProposedTable } from './proposed-table.ts'
import { WriteGate } from './write-gate.ts'
import { WritePause } from './write-pause.ts'

export interface UncheckedCall {
  readonly name: string
  readonly args: unknown
  readonly payload?: Uint8Array | undefined
}

type Decide = (draft: Draft) => object

const rootCommands = { ...layoutCommands, ...rootSessionCommands, ...moveCommands }
const deciders: Deciders<CommandName> = {
  ...rootCommands,
  ...attachmentCommands,
  ...copyCommands,
  ...pauseCommands,
}

export class GroupRules implements LeaderRules {
  readonly #term: TermState
  readonly #gate: WriteGate

  constructor(parts: Omit<TermState, 'table' | 'pause'>) {
    const { leader } = parts
    this.#term = { ...parts, table: new ProposedTable(leader.tree), pause: new WritePause(leader) }
    this.#gate = new WriteGate(this.#term)
  }

  command(body: Uint8Array): PrepareTxn {
    const call = unlessMalformed(() => decodeCall(body))
    return this.decide(call ?? { name: '', args: undefined })
  }

  /** As `LeaderRules.command`, for a decoded call. */
  decide({ name, args, payload }: UncheckedCall): PrepareTxn {
    const refused = this.#refusal(name, args)
    if (refused !== undefined) return this.#transaction(() => refused)
    if (name === 'finishClose')
      endIfReady(this.#term, (args as Commands['finishClose']['args']).session)
    const decide = deciders[name as CommandName] as (draft: Draft, args: unknown) => object
    return this.#transaction((draft) => decide(draft, args), payload)
  }

  admit(
    session: SessionId,
    claim: LaneClaim,
    type: number,
    reader: JuteReader,
    context: RequestContext,
  ): number {
    return this.#gate.admit({ session, claim, type, context }, reader)
  }

  admitClose(session: SessionId, claim: LaneClaim | undefined): number {
    const term = this.#term
    assertInvariant(term.group === rootGroup, 'only the root group ends sessions', term.group)
    const key = formatSessionId(session)
    const record = term.table.get(sessionKey(key))
    if (claim !== undefined) {
      const err = this.#gate.sessionError(session, claim)
      if (err === ErrorCode.SessionMoved) return err
      if (this.#gate.isHeld(claim)) return this.#gate.poison(claim, LaneError.retry)
    }
    const needsSteps =
      (record !== undefined && existingGroups(term, record).length > 0) ||
      term.pause.current !== undefined ||
      ownsFrozenEphemeral(term, session)
    // The controller finishes every closing record, so the mark also gets the record of an immediate close removed.
    const isMarked = needsSteps ? claim === undefined : record !== undefined
    if (isMarked && record?.closingAt === undefined)
      term.leader.propose(this.#transaction((draft) => (markClosing(draft, key), {})))
    return needsSteps ? LaneError.mustCloseInSteps : ErrorCode.Ok
  }

  mayClean(path: Uint8Array): boolean {
    const { pause } = this.#term
    return pause.current === undefined && this.#gate.isWritable(utf8Decode(path, 0, path.length))
  }

  applied(): void {
    this.#term.table.applied()
  }

  #refusal(name: string, args: unknown): Refused | undefined {
    const { group, patterns, pause } = this.#term
    const foreign = group === rootGroup ? attachmentCommands : rootCommands
    if (!isCommand(name) || name in foreign)
      return new Refused('invalid', `Group ${group} has no command ${JSON.stringify(name)}.`)
    const problem = argumentProblem(name, args, patterns)
    if (problem !== undefined) return new Refused('invalid', problem)
    const isPaused = pause.current !== undefined && !(name in pauseCommands)
    return isPaused ? new Refused('busy', 'Writes are paused for a backup.') : undefined
  }

  #transaction(decide: Decide, payload?: Uint8Array): PrepareTxn {
    return (context, writer) => {
      const draft = new Draft(this.#term, context, payload)
      const value = decide(draft)
      if (value instanceof Refused) return this.#prepareRefusal(value, context, writer)
      const change = { ...draft.effects, changes: draft.changes, result: { ok: true, value } }
      try {
        this.#term.leader.preparer.preparePartition(change, context, writer)
      } catch (error) {
        if (!(error instanceof JuteError)) throw error
        const refused = new Refused('invalid', `The page is malformed: ${error.message}`)
        return this.#prepareRefusal(refused, context, writer)
      }
      this.#term.table.proposed(context.zxid, draft.changes)
    }
  }

  #prepareRefusal(refused: Refused, context: RequestContext, writer: JuteWriter): void {
    const result = { ok: false, refusal: refused.refusal, message: refused.message }
    this.#term.leader.preparer.preparePartition({ result }, context, writer)
  }
}
