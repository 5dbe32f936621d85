/** `/v1/reload`. Any member passes the request on to the others, through their quorum ports. It needs no quorum. */
import { setTimeout as delay } from 'node:timers/promises'
import { usersOf as auditUsersOf } from '@quorate/replica/audit/auditor'
import { shownAddressOf } from '@quorate/consensus/quorum/server-label'
import type { NoAnswer } from '@quorate/server/ensemble/peer-questions'
import { failedReload, type ReloadOutcome } from '@quorate/server/lifecycle/config-reloader'
import { authenticate } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { reloadOutcomeSchema } from '../contract/maintenance.ts'
import { serve } from '../serve-route.ts'
import { logRequest } from './routes.ts'

const outcomeByNoAnswer: Readonly<Record<NoAnswer, ReloadOutcome>> = {
  unreachable: failedReload(
    'RELOAD_UNANSWERED',
    'Its quorum port is unreachable. The server is down, or is Apache ZooKeeper, which needs a restart instead.',
  ),
  silent: failedReload(
    'RELOAD_UNANSWERED',
    'It did not answer, and may still reload. Check its log.',
  ),
  unsupported: failedReload(
    'RELOAD_UNSUPPORTED',
    'Apache ZooKeeper and embedded servers cannot reload. Restart the server instead.',
  ),
}

const othersFirstMsMax = 5_000

export function registerReload(app: AdminApp, context: AdminContext): void {
  serve(app, 'POST /v1/reload', { config: { access: 'administrator' } }, async (request) => {
    const { core, views } = context.requireParts()
    const { inspection } = core
    const { members } = views.diagnosis
    const { serverId, membership } = inspection
    const { address: ip, identities } = authenticate(request)
    const users = auditUsersOf(identities)
    logRequest(context, request, 'reload the configuration')
    core.security.audit?.record([
      { session: '0x0', users, ip, operation: 'reloadConfig', result: 'invoked' },
    ])
    const ids = [...new Set([serverId, ...(membership?.memberById.keys() ?? [])])]
    const answerById = new Map(
      ids.filter((id) => id !== serverId).map((id) => [id, members.reload(id)]),
    )
    // This server reloads last, because it may need its previous SASL password to reach the others.
    await Promise.race([
      Promise.all(answerById.values()),
      delay(othersFirstMsMax, undefined, { ref: false }),
    ])
    const servers = ids
      .toSorted((a, b) => a - b)
      .map(async (id) => {
        const answer = await (answerById.get(id) ?? context.reloader?.reload())
        const outcome =
          reloadOutcomeSchema.safeParse(answer).data ??
          outcomeByNoAnswer[typeof answer === 'string' ? answer : 'unsupported']
        return { id, address: shownAddressOf(membership?.memberById.get(id)), ...outcome }
      })
    return { serverId, servers: await Promise.all(servers) }
  })
}
