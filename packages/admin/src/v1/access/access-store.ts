/** Stores an administrator's change, records it, and waits until it has taken effect. Nothing fails once the change is stored. */
import {
  accessAcl,
  accessPath,
  type AccessRules,
  auditUsersOf,
  formatAccess,
  noRules,
  parseAccess,
} from '@quorate/replica/internal'
import type { FastifyRequest } from 'fastify'
import { authenticate } from '../../access/access.ts'
import type { AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import type { AccessChange } from '../contract/access.ts'
import { endSessions } from '../sessions/end-session.ts'
import { changeSetting, readSetting, type StoredSetting } from '../stored-setting.ts'
import { treeError } from '../tree/tree-error.ts'
import type { Users } from '../users/users.ts'
import { awaitReview } from './member-review.ts'
import { type Edit, invalid } from './rule-edits.ts'
import { createParent } from './shared-parents.ts'

interface ChangeOptions {
  /** A password that the server has generated, for the reply. */
  readonly generated?: string | undefined
  /** The subject whose sessions end. */
  readonly ending?: string | undefined
}

/** For the path and the headers of a request, its transaction and a reply. */
const overheadBytes = 512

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
      requiredAcl: accessAcl,
      empty: noRules,
      parse: (text) => (text ? parseAccess(text) : noRules),
      format(rules) {
        const text = formatAccess(rules)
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
    { generated, ending }: ChangeOptions = {},
  ): Promise<AccessChange> {
    const operations = this.#context.requireOperations()
    const edit = await this.#store(request, editOf, generated !== undefined)
    const { message, warning } = await this.#createParents(request, edit)
    const review = await awaitReview(operations, ending)
    const { sessionIds } = review
    const leftCount = await endSessions(operations, sessionIds, this.#context.config.tickTimeMs)
    const warnings = [
      ...(edit.warnings ?? []),
      warning,
      ...review.warnings,
      edit.mode === 'enforce' &&
        review.areSessionPasswordsComputable &&
        "Any client can compute session passwords, and so end another application's sessions. See docs/security/sessions.md.",
      leftCount > 0 &&
        `${leftCount} of the sessions have not ended. Run "quorate status", and then "quorate users revoke" with --end-sessions.`,
    ].filter((it) => typeof it === 'string')
    const endedSessionCount = ending === undefined ? undefined : sessionIds.length - leftCount
    return { message, warnings, password: generated, endedSessionCount }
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
    isGenerated: boolean,
  ): Promise<Edit> {
    let edit: Edit | undefined
    try {
      await this.#users.useAsSuperuser(request, (zk) =>
        changeSetting(zk, this.#setting, (rules) => ({ ...rules, ...(edit = editOf(rules)) })),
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
      .operations()
      ?.audit?.([{ session: '0x0', users, ip, operation: 'changeAccess', change, result }])
  }
}
