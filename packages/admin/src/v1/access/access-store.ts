/**
 * Finds the clients that an administrator's change affects, stores and records the change, and waits until it has taken effect. Nothing
 * fails once the change is stored.
 */
import { shellWord } from '@quorate/log/tools/printable-text'
import {
  accessPath,
  type AccessRules,
  formatAccess,
  type HistoryCut,
  noRules,
  parseAccess,
  withoutEndedKeys,
} from '@quorate/replica/access/access-rules'
import { patchOf } from '@quorate/replica/access/change-effect'
import { withStarts } from '@quorate/replica/access/grant-starts'
import type { Refusal } from '@quorate/replica/access/refusals'
import { usersOf as auditUsersOf } from '@quorate/replica/audit/auditor'
import { historyCutOf } from '@quorate/server/monitoring/history-cut'
import type { FastifyRequest } from 'fastify'
import { authenticate } from '../../access/access.ts'
import type { AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import type { AccessChange } from '../contract/access.ts'
import { endSessions } from '../sessions/end-session.ts'
import {
  changeSetting,
  previewSetting,
  readSetting,
  type StoredSetting,
} from '../stored-setting.ts'
import { treeError } from '../tree/tree-error.ts'
import type { Users } from '../users/users.ts'
import { awaitReview } from './member-review.ts'
import { mismatchOf, sessionsToEnd } from './revocation-match.ts'
import { type Edit, invalid } from './rule-edits.ts'
import { createParent } from './shared-parents.ts'
import { impactOf, noSurvey, surveyMembers } from './survey.ts'

interface ChangeOptions {
  /** A password that the server has generated, for the reply. */
  readonly generated?: string | undefined
  readonly dryRun: boolean
  /** The subject that the change revokes. */
  readonly revoked?: string
  readonly endSessions?: boolean
  /** The recorded requests that the change makes fail. */
  readonly refusals?: readonly Refusal[]
  readonly warnings?: readonly string[]
}

/** For the path and the headers of a request, its transaction and a reply. */
const overheadBytes = 512
/** A member that hangs must not hold up a revocation for longer. */
const surveyMsMax = 2_000

const commandOf = (words: readonly string[]): string => `quorate ${words.map(shellWord).join(' ')}`

export class AccessStore {
  readonly #context: AdminContext
  readonly #users: Users
  readonly #setting: StoredSetting<AccessRules>

  constructor(context: AdminContext, users: Users) {
    this.#context = context
    this.#users = users
    const bytesMax = context.config.juteMaxBuffer - overheadBytes
    this.#setting = {
      path: accessPath,
      empty: noRules,
      parse: (text) => (text ? parseAccess(text) : noRules),
      format(rules) {
        const text = formatAccess(rules, bytesMax)
        if (Buffer.byteLength(text) <= bytesMax) return text
        throw invalid(
          `The users and grants would exceed ${bytesMax} bytes. Remove some, or raise jute.maxbuffer on every member.`,
        )
      },
    }
  }

  read(request: FastifyRequest): Promise<AccessRules> {
    return this.#users.useAsSuperuser(request, (zk) => readSetting(zk, this.#setting))
  }

  /** @throws HttpError */
  async change(
    request: FastifyRequest,
    editOf: (rules: AccessRules) => Edit,
    options: ChangeOptions,
  ): Promise<AccessChange> {
    const { generated, dryRun, revoked } = options
    const parts = this.#context.requireParts()
    const rules = await this.#users.useAsSuperuser(request, (zk) =>
      previewSetting(zk, this.#setting, (before) => ({ ...before, ...editOf(before) })),
    )
    const planned = editOf(rules)
    const patch = patchOf(rules, planned)
    const survey = patch
      ? await surveyMembers(parts, patch, dryRun ? undefined : surveyMsMax)
      : noSurvey
    const impact = impactOf(survey, options.refusals)
    const mismatch = revoked && mismatchOf(revoked, rules.grants, survey)
    const resultOf = (edit: Edit, more: Edit['warnings'] = []): AccessChange => ({
      message: mismatch
        ? `Added ${revoked} to the revocations, but no known client has that name.`
        : edit.message,
      warnings: [...(edit.warnings ?? []), mismatch, ...(options.warnings ?? []), ...more].filter(
        (it) => typeof it === 'string',
      ),
      impact: dryRun || impact.clientCount + impact.gaps.length > 0 ? impact : undefined,
      undo: impact.clientCount > 0 ? edit.undo?.map(commandOf) : undefined,
    })
    if (dryRun) return resultOf(planned)

    // A revocation starts no access, so it waits for no group.
    const cut = await historyCutOf(parts.core, revoked === undefined ? undefined : 0)
    const edit = await this.#store(request, editOf, cut, generated !== undefined)
    const { message, warning } = await this.#createParents(request, edit)
    const ending = options.endSessions === true ? revoked : undefined
    const review = await awaitReview(parts, ending)
    const named = ending === undefined ? [] : sessionsToEnd(ending, survey, review.sessionIds)
    // Until its next tick, a member also names sessions that have ended.
    const ids = named.filter((id) => parts.core.inspection.replica.tree.timeoutMsBySession.has(id))
    const leftCount = await endSessions(parts, ids, this.#context.config.tickTimeMs)
    const result = resultOf({ ...edit, message }, [
      warning,
      ...review.warnings,
      leftCount > 0 &&
        `${leftCount} of the sessions have not ended. Check that the ensemble is healthy, and then repeat this to end them.`,
      ending !== undefined &&
        survey.unknownCount > 0 &&
        'Sessions that no member could identify were not ended. Repeat this after one session timeout.',
    ])
    const endedSessionCount = ending === undefined ? undefined : ids.length - leftCount
    return { ...result, password: generated, endedSessionCount }
  }

  async #createParents(
    request: FastifyRequest,
    edit: Edit,
  ): Promise<{ readonly message: string; readonly warning?: string }> {
    let { message } = edit
    for (const path of edit.parents ?? []) {
      try {
        if (await this.#users.useAsSuperuser(request, (zk) => createParent(zk, path)))
          message += ` Created the shared parent ${path} with an open ACL.`
      } catch (error) {
        const warning = `Cannot create the shared parent ${path}, so create it yourself, with an open ACL. ${(error as Error).message}`
        return { message, warning }
      }
    }
    return { message }
  }

  /** A refused change is not recorded, because it may have a password in place of a name. */
  async #store(
    request: FastifyRequest,
    editOf: (rules: AccessRules) => Edit,
    cut: HistoryCut,
    isGenerated: boolean,
  ): Promise<Edit> {
    let edit: Edit | undefined
    try {
      await this.#users.useAsSuperuser(request, (zk) =>
        changeSetting(zk, this.#setting, (rules) =>
          withoutEndedKeys(
            withStarts(rules, { ...rules, ...(edit = editOf(rules)) }, cut),
            Date.now(),
          ),
        ),
      )
    } catch (error) {
      if (!(error instanceof HttpError && error.code === 'OUTCOME_UNKNOWN')) throw error
      if (edit !== undefined) this.#record(request, edit, 'invoked')
      const advice = isGenerated
        ? 'If it was, the generated password is lost: rotate it.'
        : 'Repeat it.'
      throw treeError('OUTCOME_UNKNOWN', `The change may or may not have been applied. ${advice}`)
    }
    this.#record(request, edit!, 'success')
    return edit!
  }

  #record(request: FastifyRequest, { message: change }: Edit, result: 'success' | 'invoked'): void {
    const { address: ip, identities } = authenticate(request)
    const users = auditUsersOf(identities)
    const names = users
      .filter(({ scheme }) => scheme !== 'ip')
      .map((it) => `${it.scheme}:${it.name}`)
    const message = `The administrator ${names.join(', ')} at ${ip} ${result === 'success' ? 'has' : 'may have'} changed the users and grants: ${change}`
    this.#context.unlimitedLog.write({ level: 'info', code: 'ACCESS_EDITED', message })
    this.#context
      .parts()
      ?.core.security.audit?.record([
        { session: '0x0', users, ip, operation: 'changeAccess', change, result },
      ])
  }
}
