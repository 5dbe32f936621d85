/** `/v1/access`: users, grants and revocations. */
import { randomBytes } from 'node:crypto'
import { digestId } from '@quorate/protocol'
import type { AccessRules, Password } from '@quorate/replica/internal'
import { replicaOptionsOf } from '@quorate/server'
import { generatePassword, saslKeyOf } from '@quorate/server/internal'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import * as contract from '../contract/access.ts'
import { isSuperuser } from '../traffic/subject-check.ts'
import type { Users } from '../users/users.ts'
import { AccessStore } from './access-store.ts'
import { ensembleRefusals } from './ensemble-refusals.ts'
import { requireEnforcingMembers } from './member-check.ts'
import { proposeGrants } from './proposals.ts'
import * as edits from './rule-edits.ts'

const config = { access: 'administrator' } as const

function reading<Result>(summary: string, result: Result) {
  return { config, schema: { summary, response: { 200: result } } }
}

function changing<Input>(summary: string, input: Input) {
  return { config, schema: { summary, ...input, response: { 200: contract.accessChangeSchema } } }
}

const options = {
  list: reading('The mode, users, grants and revocations', contract.accessSchema),
  report: reading(
    'What grants refuse, and grants that would allow it',
    contract.accessReportSchema,
  ),
  mode: changing('Ignore, report or enforce grants', { body: contract.modeSettingSchema }),
  addGrant: changing('Add or replace a grant', { body: contract.accessGrantSchema }),
  removeGrant: changing('Remove a grant', { querystring: contract.grantKeySchema }),
  addUser: changing('Add a user', { body: contract.newUserSchema }),
  changeUser: changing("Change a user's password or roles", { body: contract.userChangeSchema }),
  removeUser: changing('Remove and revoke a user', { querystring: contract.userRemovalSchema }),
  revoke: changing('Revoke an identity', { body: contract.revocationSchema }),
  restore: changing('Lift a revocation', { querystring: contract.revocationKeySchema }),
}

export function registerAccess(app: AdminApp, context: AdminContext, users: Users): void {
  const store = new AccessStore(context, users)
  app.get('/v1/access', options.list, async (request) => viewOf(await store.read(request)))
  registerGrants(app, context, store)
  registerUsers(app, context, store)
}

function registerGrants(app: AdminApp, context: AdminContext, store: AccessStore): void {
  app.get('/v1/access/report', options.report, async (request) => {
    const rules = await store.read(request)
    const report = await ensembleRefusals(context.requireOperations())
    const refusals = sorted(report.refusals).map((it) => ({ ...it, lastAt: timeOf(it.lastAtMs) }))
    return {
      ...report,
      mode: rules.mode,
      refusals,
      proposals: sorted(proposeGrants(refusals, rules)),
    }
  })

  app.put('/v1/access/mode', options.mode, async (request) => {
    const { mode } = request.body
    const message = `Set the mode of grants to ${mode}.`
    if (mode !== 'enforce') return store.change(request, () => ({ mode, message }))
    await requireEnforcingMembers(context)
    const { refusals } = await ensembleRefusals(context.requireOperations())
    return store.change(request, ({ grants }) => {
      const warnings = [
        grants.length === 0 && 'There are no grants, so only administrators can use the tree.',
        refusals.length > 0 &&
          'Clients have sent requests that now fail. Run "quorate grants report".',
      ]
      return { mode, message, warnings }
    })
  })

  app.put('/v1/access/grants', options.addGrant, (request) => {
    const grant = { ...request.body, subject: edits.fullSubject(request.body.subject) }
    return store.change(request, (rules) => edits.addGrant(rules, grant))
  })

  app.delete('/v1/access/grants', options.removeGrant, (request) => {
    const key = { ...request.query, subject: edits.fullSubject(request.query.subject) }
    return store.change(request, (rules) => edits.removeGrant(rules, key))
  })
}

function registerUsers(app: AdminApp, context: AdminContext, store: AccessStore): void {
  const { platform } = replicaOptionsOf(context.config)
  const newPassword = (name: string, given: string | undefined) => {
    const text = given ?? generatePassword()
    const password: Password = {
      tag: randomBytes(6).toString('hex'),
      digest: digestId(`${name}:${text}`, platform),
      saslKey: saslKeyOf(name, text),
    }
    return { password, generated: given === undefined ? text : undefined }
  }

  app.post('/v1/access/users', options.addUser, (request) => {
    const { body } = request
    if (isSuperuser(`user:${body.name}`, context))
      throw edits.invalid(`${body.name} is the name of a superuser. Choose another.`)
    const { password, generated } = newPassword(body.name, body.password)
    return store.change(request, (rules) => edits.addUser(rules, body, password), { generated })
  })

  app.patch('/v1/access/users', options.changeUser, (request) => {
    const { name, roles, rotation: asked } = request.body
    if ((roles ?? asked) === undefined) throw edits.invalid('Give roles, a rotation or both.')
    const rotation = asked && { ...asked, ...newPassword(name, asked.password), wallMs: Date.now() }
    return store.change(
      request,
      (rules) => edits.changeUser(rules, name, roles, rotation),
      rotation,
    )
  })

  app.delete('/v1/access/users', options.removeUser, (request) => {
    const { name, endSessions } = request.query
    const ending = endSessions ? `user:${name}` : undefined
    return store.change(request, (rules) => edits.removeUser(rules, name), { ending })
  })

  app.put('/v1/access/revocations', options.revoke, (request) => {
    const subject = edits.fullSubject(request.body.subject)
    if (isSuperuser(subject, context))
      throw edits.invalid(
        `${subject} is a superuser, who cannot be revoked. Change the servers' configuration instead.`,
      )
    const ending = request.body.endSessions ? subject : undefined
    return store.change(request, (rules) => edits.revoke(rules, subject), { ending })
  })

  app.delete('/v1/access/revocations', options.restore, (request) => {
    const subject = edits.fullSubject(request.query.subject)
    return store.change(request, (rules) => edits.restore(rules, subject))
  })
}

function viewOf(rules: AccessRules): contract.Access {
  const revoked = new Set(rules.revocations)
  const users = rules.users.map(({ name, roles, passwords }) => {
    const untilMs = passwords[1]?.untilMs ?? 0
    const oldPasswordUntil = untilMs > Date.now() ? timeOf(untilMs) : null
    return { name, roles: [...roles], isRevoked: revoked.has(`user:${name}`), oldPasswordUntil }
  })
  return {
    mode: rules.mode,
    users: users.toSorted((a, b) => compare(a.name, b.name)),
    grants: sorted(rules.grants),
    revocations: rules.revocations.toSorted(),
  }
}

function sorted<Row extends contract.GrantKey>(rows: readonly Row[]): Row[] {
  return rows.toSorted((a, b) => compare(a.subject, b.subject) || compare(a.path, b.path))
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}

function timeOf(wallMs: number): string {
  return new Date(wallMs).toISOString()
}
