/** `/v1/ensemble`, `/v1/timeline` and `/v1/autopilot`. They answer without a quorum. */
import { autopilotReport, type Member, type ServerOperations } from '@quorate/server'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { type Autopilot, autopilotSchema, parseAutopilot } from '../contract/autopilot.ts'
import { ensembleSchema } from '../contract/ensemble.ts'
import { timelineSchema } from '../contract/timeline.ts'
import { timelineView } from '../timeline/timeline-view.ts'
import { ensembleView } from './ensemble-view.ts'
import { intervalMs, MemberProbes } from './member-probes.ts'

export function registerEnsemble(app: AdminApp, context: AdminContext): void {
  const probes = new MemberProbes(context.config)
  const autopilot = new AutopilotView(probes)

  app.get(
    '/v1/ensemble',
    { schema: { summary: 'The members, with role and lag', response: { 200: ensembleSchema } } },
    async () => {
      await probes.refresh(context.requireOperations().diagnosis)
      return ensembleView(context, context.requireOperations(), probes)
    },
  )

  app.get(
    '/v1/timeline',
    { schema: { summary: 'Roles, elections and stalls', response: { 200: timelineSchema } } },
    async () => {
      await probes.refresh(context.requireOperations().diagnosis)
      return timelineView(context.requireOperations().diagnosis)
    },
  )

  app.get(
    '/v1/autopilot',
    { schema: { summary: "Autopilot's state and decisions", response: { 200: autopilotSchema } } },
    () => autopilot.read(context.requireOperations()),
  )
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
  async read(operations: ServerOperations): Promise<Autopilot> {
    const { autopilot, inspection } = operations
    const own = autopilotReport(operations)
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
