/** Removes a member: asks the leader whether that is safe, drains the member, has the leader remove it, and waits until it is gone. */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import {
  type AddressChoice,
  distinct,
  joinAddressOf,
  membershipOfText,
  otherAddresses,
} from './addresses.ts'
import { type Answer, describeAnswers, type JoinCaller } from './caller.ts'
import { checkAuthorized } from './enrolment.ts'
import { JoinError } from './join-error.ts'
import type { PlannedStep } from './messages.ts'

export interface LeaveOptions extends AddressChoice {
  /** Client ports of members. Without `serverId` there must be exactly one, which is that of the member to remove. */
  readonly servers: readonly HostPort[]
  readonly serverId?: number | undefined
  /** If given, a member that has the ID but another UUID is left alone. */
  readonly uuid?: string | undefined
  readonly dryRun: boolean
  readonly timeoutMs: number
  /** Reports the ensemble's members, before the first phase. */
  readonly membershipFound?: (membership: Membership) => void
  /** Reports each phase as it begins. */
  readonly progress?: (phase: 'draining' | 'removing', serverId: number) => void
}

export type LeaveResult =
  /** The server was not a member. It has no ID if it is still waiting to join. */
  | { readonly type: 'absent'; readonly serverId: number | undefined }
  | {
      readonly type: 'planned' | 'removed'
      readonly serverId: number
      readonly steps: readonly PlannedStep[]
    }

interface Target {
  readonly serverId: number
  readonly uuid: string | undefined
  readonly membership: Membership
}

const pollMs = 100
const pollTimeoutMs = 3_000

/** @throws JoinError JOIN_UNAUTHORIZED, JOIN_UNREACHABLE, LEAVE_UNSAFE, LEAVE_TIMEOUT */
export async function leaveCluster(
  caller: JoinCaller,
  options: LeaveOptions,
): Promise<LeaveResult> {
  const deadlineMs = caller.clock.nowMs() + options.timeoutMs
  const target = await findTarget(caller, options)
  if (target === undefined) return { type: 'absent', serverId: undefined }
  options.membershipFound?.(target.membership)
  return await new Departure(caller, options, target, deadlineMs).run()
}

async function findTarget(caller: JoinCaller, options: LeaveOptions): Promise<Target | undefined> {
  const answers = await caller.survey(options.servers, { type: 'probe' }, { isDecisive: isMember })
  const { serverId, uuid } = options
  const outcome = answers.find(isMember)?.outcome
  if (outcome?.type === 'member') {
    const membership = membershipOfText(outcome.membership)
    return serverId === undefined
      ? { ...outcome, uuid: outcome.uuid, membership }
      : { serverId, uuid, membership }
  }
  if (serverId === undefined && answers[0]?.outcome.type === 'waiting') return undefined
  checkAuthorized(answers)
  throw new JoinError(
    'JOIN_UNREACHABLE',
    `No member answered (${describeAnswers(answers)}). To remove a server that is down, give the address of a running member and the ID to remove.`,
  )
}

class Departure {
  readonly #caller: JoinCaller
  readonly #options: LeaveOptions
  readonly #target: Target
  readonly #deadlineMs: number
  readonly #addresses: readonly HostPort[]

  constructor(caller: JoinCaller, options: LeaveOptions, target: Target, deadlineMs: number) {
    this.#caller = caller
    this.#options = options
    this.#target = target
    this.#deadlineMs = deadlineMs
    this.#addresses = distinct([
      ...options.servers,
      ...otherAddresses(target.membership, undefined, options),
    ])
  }

  async run(): Promise<LeaveResult> {
    const { serverId } = this.#target
    const { dryRun, progress } = this.#options
    const planned = await this.#askLeader({ dryRun: true })
    if (planned === undefined) return { type: 'absent', serverId }
    if (dryRun) return { type: 'planned', serverId, steps: planned }
    progress?.('draining', serverId)
    await this.#drain()
    const steps = (await this.#askLeader({ dryRun: false })) ?? planned
    progress?.('removing', serverId)
    await this.#untilGone()
    return { type: 'removed', serverId, steps }
  }

  /** @returns undefined if the server is not a member */
  async #askLeader(mode: {
    readonly dryRun: boolean
  }): Promise<readonly PlannedStep[] | undefined> {
    const { serverId, uuid, membership } = this.#target
    for (;;) {
      const request = { type: 'leave', serverId, uuid, ...mode } as const
      const answers = await this.#caller.survey(this.#addresses, request, { isDecisive: isFinal })
      const outcome = answers.find(isFinal)?.outcome
      if (outcome?.type === 'planned') return outcome.steps
      if (outcome?.type === 'absent') return undefined
      if (outcome?.type === 'refused')
        throw new JoinError(
          outcome.code,
          `Server ${labelsIn(membership, serverId)} cannot leave now. ${outcome.reason}`,
        )
      await this.#pause(`No leader accepted the request (${describeAnswers(answers)}).`)
    }
  }

  /** A member that cannot be reached has no clients to move. */
  async #drain(): Promise<void> {
    const { serverId, membership } = this.#target
    const member = membership.memberById.get(serverId)
    const own = member === undefined ? [] : [joinAddressOf(member, this.#options)]
    const addresses = this.#options.serverId === undefined ? this.#options.servers : own
    for (const address of addresses) {
      for (;;) {
        const outcome = await this.#caller.call(address, { type: 'drain', serverId }, pollTimeoutMs)
        if (outcome.type !== 'draining' || outcome.isDrained) break
        await this.#pause(`Server ${labelsIn(membership, serverId)} still has clients.`)
      }
    }
  }

  async #untilGone(): Promise<void> {
    const { serverId, uuid, membership } = this.#target
    const request = {
      type: 'probe',
      claim: { serverId, uuid, version: membership.version },
    } as const
    const survey = { isDecisive: isGone, timeoutMs: pollTimeoutMs }
    while (!(await this.#caller.survey(this.#addresses, request, survey)).some(isGone)) {
      await this.#pause(
        `Server ${labelsIn(membership, serverId)} is marked as leaving, and the leader removes it as soon as that is safe. Run "quorate status" for the reason.`,
      )
    }
  }

  async #pause(state: string): Promise<void> {
    if (this.#caller.isClosed || this.#caller.clock.nowMs() >= this.#deadlineMs)
      throw new JoinError(
        'LEAVE_TIMEOUT',
        `Timed out after ${this.#options.timeoutMs} ms. ${state}`,
      )
    await this.#caller.pause(pollMs)
  }
}

function isMember({ outcome }: Answer): boolean {
  return outcome.type === 'member'
}

function isFinal({ outcome }: Answer): boolean {
  return ['planned', 'absent', 'refused'].includes(outcome.type)
}

function isGone({ outcome }: Answer): boolean {
  return outcome.type === 'member' && outcome.isRemoved
}
