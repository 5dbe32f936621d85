/** `/v1/ensemble`, `/v1/timeline`, `/v1/series` and `/v1/autopilot`. They answer without a quorum. */
import type { Member } from '@quorate/consensus/quorum/member'
import { parseAutopilot } from '@quorate/server/four-letter-words/autopilot-answer'
import type { ServerParts } from '@quorate/server/features/index'
import { autopilotReport } from '@quorate/server/four-letter-words/autopilot-word'
import { loadIntervalMs } from '@quorate/server/features/diagnosis/load-samples'
import { undoReachOf } from '@quorate/server/monitoring/undo-reach'
import { maySeePast, requireUser } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import type { Autopilot } from '../contract/autopilot.ts'
import { serve } from '../serve-route.ts'
import { forgottenSubtrees } from '../timeline/forgotten-subtrees.ts'
import { LargeDeletes } from '../timeline/large-deletes.ts'
import { MemberRecords } from '../timeline/member-records.ts'
import { timelineView } from '../timeline/timeline-view.ts'
import { askMember } from './ask-member.ts'
import { EnsembleLoad } from './ensemble-load.ts'
import { ensembleView } from './ensemble-view.ts'
import { intervalMs, memberIdsOf, MemberPoll } from './member-poll.ts'
import { MemberProbes } from './member-probes.ts'

export function registerEnsemble(app: AdminApp, context: AdminContext): void {
  const probes = new MemberProbes(context.config)
  const records = new MemberRecords()
  const deletes = new LargeDeletes(context)
  const load = new EnsembleLoad()
  const autopilot = new AutopilotView(probes)
  const reports = new MemberPoll(async ({ id }, parts) => {
    if (probes.resultOf(id)?.version?.includes('quorate') !== true) return undefined
    const answer = await askMember(parts, id, { type: 'srvr' })
    return typeof answer === 'string' ? undefined : answer
  })
  const reportOf = (id: number | null) =>
    id === null ? undefined : reports.resultOf(id, 3 * intervalMs)

  serve(app, 'GET /v1/ensemble', async () => {
    for (const poll of [probes, reports]) await poll.refresh(context.requireParts())
    const parts = context.requireParts()
    const others = memberIdsOf(parts).map((id) => reportOf(id)?.undoFromMsByGroup)
    const undoFromMs = undoReachOf([parts.core.inspection.undoReach, ...others])
    const view = ensembleView(context, parts, probes)
    const failureTolerance =
      view.failureTolerance ?? reportOf(view.leaderId)?.failureTolerance ?? null
    return { ...view, failureTolerance, undoFromMs }
  })

  serve(app, 'GET /v1/timeline', async (request) => {
    const parts = context.requireParts()
    const [all] = await Promise.all([records.read(parts), probes.refresh(parts), deletes.refresh()])
    const timeline = timelineView(parts.views.diagnosis.records, all)
    if (!maySeePast(request)) return { ...timeline, deletes: [], forgotten: [], needsLogin: true }
    return {
      ...timeline,
      deletes: deletes.shownTo(requireUser(request)),
      forgotten: forgottenSubtrees(context, requireUser(request)),
    }
  })

  serve(app, 'GET /v1/series', ({ query: { since, scope } }) =>
    scope === 'ensemble'
      ? load.since(context.requireParts(), since)
      : {
          intervalMs: loadIntervalMs,
          samples: context.parts()?.views.diagnosis.loadSamples.since(since) ?? [],
        },
  )

  serve(app, 'GET /v1/autopilot', () => autopilot.read(context.requireParts()))
}

interface Question {
  readonly leaderId: number
  readonly answer: Promise<Autopilot | undefined>
  expiresAtMs: number
}

/** The state of autopilot. Only the leader knows each member's health, so the other members ask it, at most about once a second. */
class AutopilotView {
  readonly #probes: MemberProbes
  #last: Question | undefined

  constructor(probes: MemberProbes) {
    this.#probes = probes
  }

  /** Falls back on this server's own state if the leader does not answer. */
  async read(parts: ServerParts): Promise<Autopilot> {
    const { autopilot } = parts.views.autopilot
    const { inspection } = parts.core
    const own = autopilotReport(parts.views.autopilot)
    if (autopilot === undefined || own.isFromLeader || !inspection.isServing) return own
    const { leaderId, memberById } = inspection.ensemble ?? {}
    const leader = leaderId === undefined ? undefined : memberById?.get(leaderId)
    const answer = leader && (await this.#ask(leader))
    return answer?.isFromLeader === true ? answer : own
  }

  #ask(leader: Member): Promise<Autopilot | undefined> {
    if (this.#last?.leaderId === leader.id && performance.now() < this.#last.expiresAtMs)
      return this.#last.answer
    const question: Question = {
      leaderId: leader.id,
      expiresAtMs: Infinity,
      answer: this.#probes.ask(leader, 'auto').then((text = '') => {
        question.expiresAtMs = performance.now() + intervalMs
        return parseAutopilot(text)
      }),
    }
    this.#last = question
    return question.answer
  }
}
