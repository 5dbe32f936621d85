/** `/v1/access`: users, grants and revocations. */
import { randomBytes } from 'node:crypto'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { digestIdBy } from '@quorate/protocol/client/digest-auth'
import type { AccessRules, Password } from '@quorate/replica/access/access-rules'
import { replicaOptionsOf } from '@quorate/server/lifecycle/server-options'
import { saslKeyOf } from '@quorate/security/sasl/user-sasl'
import { generatePassword } from '@quorate/server/secrets/administrator'
import { passwordWarnings } from '@quorate/server/secrets/password-warnings'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import * as contract from '../contract/access.ts'
import { serve } from '../serve-route.ts'
import { isSuperuser, refuseStrayPath } from '../traffic/subject-check.ts'
import type { Users } from '../users/users.ts'
import { AccessStore } from './access-store.ts'
import { ensembleRefusals } from './ensemble-refusals.ts'
import { requireEnforcingMembers } from './member-check.ts'
import { openRisks } from './open-risks.ts'
import { accessReport, compare, sorted } from './report.ts'
import * as edits from './rule-edits.ts'

const config = { access: 'administrator' } as const

export function registerAccess(app: AdminApp, context: AdminContext, users: Users): void {
  const store = new AccessStore(context, users)
  serve(app, 'GET /v1/access', { config }, async (request) => viewOf(await store.read(request)))
  serve(app, 'GET /v1/access/report', { config }, async (request) => {
    const rules = await store.read(request)
    return users.useAsSuperuser(request, (zk) => accessReport(context.requireParts(), rules, zk))
  })
  registerMode(app, context, store)
  registerGrants(app, users, store)
  registerUsers(app, context, store)
}

function registerMode(app: AdminApp, context: AdminContext, store: AccessStore): void {
  serve(app, 'PUT /v1/access/mode', { config }, async (request) => {
    const { mode, dryRun } = request.body
    const message = `Set the mode of grants to ${mode}.`
    if (mode !== 'enforce') return store.change(request, () => ({ mode, message }), { dryRun })
    await requireEnforcingMembers(context)
    const parts = context.requireParts()
    const [{ refusals }, risks] = await Promise.all([ensembleRefusals(parts), openRisks(parts)])
    const enforce = ({ grants }: AccessRules): edits.Edit => {
      const warnings = [
        grants.length === 0 && 'There are no grants, so only administrators can use the tree.',
        refusals.length > 0 &&
          'Clients have sent requests that now fail. Run "quorate grants report".',
        ...risks.map((it) => `Open risk: ${it.message}`),
      ]
      return { mode, message, warnings, undo: [['grants', 'mode', 'report']] }
    }
    return store.change(request, enforce, { dryRun, refusals })
  })
}

function registerGrants(app: AdminApp, users: Users, store: AccessStore): void {
  serve(app, 'PUT /v1/access/grants', { config }, async (request) => {
    const { subject, path, allow, replaces: old, dryRun } = request.body
    const grant = { subject: edits.fullSubject(subject), path, allow }
    const replaces = old && { ...old, subject: edits.fullSubject(old.subject) }
    if (path !== old?.path)
      await users.useAsSuperuser(request, (zk) => refuseStrayPath(path, zk, 'ACCESS_INVALID'))
    return store.change(request, (rules) => edits.addGrant(rules, grant, replaces), { dryRun })
  })

  serve(app, 'DELETE /v1/access/grants', { config }, (request) => {
    const key = { ...request.query, subject: edits.fullSubject(request.query.subject) }
    return store.change(request, (rules) => edits.removeGrant(rules, key), request.query)
  })
}

function registerUsers(app: AdminApp, context: AdminContext, store: AccessStore): void {
  const { digestHash } = replicaOptionsOf(context.config)
  const newPassword = (name: string, given: string | undefined) => {
    const text = given ?? generatePassword()
    const password: Password = {
      tag: randomBytes(6).toString('hex'),
      digest: digestIdBy(digestHash, `${name}:${text}`),
      saslKey: saslKeyOf(name, text),
    }
    const warnings = passwordWarnings(text.replaceAll(/\s/g, ' '), 'this change')
    return { password, generated: given === undefined ? text : undefined, warnings }
  }

  serve(app, 'POST /v1/access/users', { config }, (request) => {
    const { body } = request
    if (isSuperuser(`user:${body.name}`, context))
      throw edits.invalid(`${body.name} is the name of a superuser. Choose another.`)
    const { password, ...rest } = newPassword(body.name, body.password)
    return store.change(request, (rules) => edits.addUser(rules, body, password), {
      ...rest,
      dryRun: body.dryRun,
    })
  })

  serve(app, 'PATCH /v1/access/users', { config }, (request) => {
    const { name, roles, replacesRoles, rotation: asked, dryRun } = request.body
    if ((roles ?? asked) === undefined) throw edits.invalid('Give roles, a rotation or both.')
    const rotation = asked && {
      ...asked,
      ...newPassword(name, asked.password),
      wallMs: Date.now(),
    }
    const change = (rules: AccessRules): edits.Edit => {
      if (replacesRoles) edits.requireRoles(rules, name, [replacesRoles, roles ?? replacesRoles])
      return edits.changeUser(rules, name, roles, rotation)
    }
    return store.change(request, change, { ...rotation, dryRun })
  })

  serve(app, 'DELETE /v1/access/users', { config }, (request) => {
    const { name, ...flags } = request.query
    return store.change(request, (rules) => edits.removeUser(rules, name), {
      ...flags,
      revoked: `user:${name}`,
    })
  })

  serve(app, 'PUT /v1/access/revocations', { config }, (request) => {
    const subject = edits.fullSubject(request.body.subject)
    if (isSuperuser(subject, context))
      throw edits.invalid(
        `${subject} is a superuser, who cannot be revoked. Change the servers' configuration instead.`,
      )
    return store.change(request, (rules) => edits.revoke(rules, subject), {
      ...request.body,
      revoked: subject,
    })
  })

  serve(app, 'DELETE /v1/access/revocations', { config }, (request) => {
    const subject = edits.fullSubject(request.query.subject)
    return store.change(request, (rules) => edits.restore(rules, subject), request.query)
  })
}

function viewOf(rules: AccessRules): contract.Access {
  const revoked = new Set(rules.revocations)
  const users = rules.users.map(({ name, roles, passwords }) => {
    const untilMs = passwords[1]?.untilMs ?? 0
    const oldPasswordUntil = untilMs > Date.now() ? formatTime(untilMs) : null
    return { name, roles: [...roles], isRevoked: revoked.has(`user:${name}`), oldPasswordUntil }
  })
  return {
    mode: rules.mode,
    users: users.toSorted((a, b) => compare(a.name, b.name)),
    grants: sorted(rules.grants).map(({ subject, path, allow }) => ({ subject, path, allow })),
    revocations: rules.revocations.toSorted(),
  }
}
