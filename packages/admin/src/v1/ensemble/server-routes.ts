/** `/v1/servers`. It answers without a quorum. */
import type { NoAnswer } from '@quorate/server/ensemble/peer-questions'
import type { ServerParts } from '@quorate/server/features/index'
import { requireUser } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import type { ServerEntry, ServerProfile } from '../contract/servers.ts'
import { serve } from '../serve-route.ts'
import { askMember } from './ask-member.ts'
import { isUnreachable, memberIdsOf, MemberPoll } from './member-poll.ts'
import { MemberProbes, type ProbeResult } from './member-probes.ts'
import { differencesOf } from './server-differences.ts'

/** A profile that is older does not describe a running server. */
const ageMsMax = 10_000
const waitMsMax = 2_500

export function registerServers(app: AdminApp, context: AdminContext): void {
  const probes = new MemberProbes(context.config)
  const profiles = new MemberPoll<ServerProfile | NoAnswer>(
    async ({ id }, parts) =>
      isUnreachable(parts, id) ? 'unreachable' : await profileOf(parts, id),
    waitMsMax,
  )
  serve(app, 'GET /v1/servers', async (request) => {
    const parts = context.requireParts()
    const { serverId } = parts.core.inspection
    const [own] = await Promise.all([
      profileOf(parts, serverId),
      profiles.refresh(parts),
      probes.refresh(parts),
    ])
    // A warning can name clients and paths.
    const isRedacted = !requireUser(request).isAdministrator
    const servers = memberIdsOf(parts).map((id): ServerEntry => {
      const answer = id === serverId ? own : (profiles.resultOf(id, ageMsMax) ?? 'silent')
      if (typeof answer === 'string') return withoutProfile(id, probes.resultOf(id))
      const warnings = isRedacted ? null : answer.warnings
      return {
        id,
        version: `Quorate ${answer.version}`,
        profile: { ...answer, warnings },
        problem: null,
      }
    })
    return { servers, differences: differencesOf(servers), isRedacted }
  })
}

function profileOf(parts: ServerParts, id: number): Promise<ServerProfile | NoAnswer> {
  return askMember(parts, id, { type: 'profile' })
}

function withoutProfile(id: number, probe: ProbeResult | undefined): ServerEntry {
  const announced = probe?.version
  if (announced === undefined) {
    const reason = probe?.role === 'unknown' ? probe.problem : undefined
    return { id, version: null, profile: null, problem: reason ?? 'This server does not answer.' }
  }
  const own = /quorate[- ]([^\s,]+)/.exec(announced)?.[1]
  const version = own === undefined ? `ZooKeeper ${announced.split('-', 1)[0]}` : `Quorate ${own}`
  const problem = `This server runs ${version}, and has not reported more. That needs Quorate, and a link to its quorum port.`
  return { id, version, profile: null, problem }
}
