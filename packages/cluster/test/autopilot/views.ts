/** Short notations for views and steps. */
import { decide } from '../../src/autopilot/decide.ts'
import { defaultPolicy, type Policy } from '../../src/autopilot/policy.ts'
import type { Step } from '../../src/autopilot/step.ts'
import type { ClusterView, MemberView } from '../../src/autopilot/view.ts'
import { viewAfter } from '../../src/autopilot/safety.ts'

export const policy: Policy = { ...defaultPolicy, enabled: true }

const traits: Record<string, Partial<MemberView>> = {
  new: { forMs: policy.stableAfterMs - 1 },
  down: { isHealthy: false, forMs: policy.deadAfterMs - 1, silentMs: policy.deadAfterMs - 1 },
  dead: { isHealthy: false, forMs: policy.deadAfterMs, silentMs: policy.deadAfterMs },
  gone: { isHealthy: false, forMs: policy.removeAfterMs, silentMs: policy.removeAfterMs },
  lagging: { isHealthy: false, forMs: policy.removeAfterMs },
  leaving: { isLeaving: true },
  only: { isObserverOnly: true },
  apache: { isUnmanaged: true },
  host: { hostsGroups: true },
}

/** `V V:dead O@b`: servers 1 to 3. Server 1 leads, voter 2 is dead, and observer 3 is in zone b. */
export function viewOf(text: string, rest: Partial<ClusterView> = {}): ClusterView {
  const members = text.split(' ').map((word, index): MemberView => {
    const [head, ...names] = word.split(':')
    const [role, zone] = head.split('@')
    const member: MemberView = {
      id: index + 1,
      isVoter: role === 'V',
      zone,
      isHealthy: true,
      forMs: policy.stableAfterMs,
      silentMs: 0,
      isLeaving: false,
      isObserverOnly: false,
      isUnmanaged: false,
    }
    return Object.assign(member, ...names.map((name) => traits[name])) as MemberView
  })
  return {
    leaderId: 1,
    version: 7,
    members,
    isReconfiguring: false,
    isWeighted: false,
    hasHiddenObservers: false,
    votersMin: 1,
    canTransfer: true,
    ...rest,
  }
}

export function describe(step: Step): string {
  return step.action === 'wait' ? step.code : `${step.action} ${step.serverId}`
}

/** The steps up to the first wait, while no server's health changes. */
export function course(view: ClusterView, rest: Partial<Policy> = {}): string {
  const step = decide(view, { ...policy, ...rest })
  if (step.action === 'wait') return describe(step)
  return `${describe(step)}, ${course(viewAfter(view, step), rest)}`
}
