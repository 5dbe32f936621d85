/**
 * Autopilot: a pure function from the leader's view of the ensemble to at most one change.
 *
 * 1. The healthy voters are a quorum before and after every change, and the quorum never grows while a voter is not healthy.
 * 2. A change affects one server, and is conditional on the configuration version of the view.
 * 3. Only an observer that has been healthy for `stableAfterMs` is promoted. Only observers are removed.
 * 4. A voter that has failed is demoted only when a spare is ready, or when there are too many voters.
 * 5. While no server's health changes, a finite number of changes leads to a wait.
 * 6. A member with another history is neither demoted nor removed unless it is leaving, because an operator may yet choose that history.
 *
 * Rules propose changes in order of urgency, and the first safe one is taken. The reason of a wait contains no running time, so that it
 * can be logged whenever it differs.
 */
import { sparesNeeded } from '@quorate/consensus/quorum/health'
import { formatDuration } from '@quorate/protocol/platform/message-parts'
import type { Policy } from './policy.ts'
import { failureTolerance, objectionTo, votersOf } from './safety.ts'
import type { Action, Change, Step, Wait, WaitCode } from './step.ts'
import type { ClusterView, MemberView } from './view.ts'
import { leastCrowded, mostCrowded, neighbours } from './zones.ts'

interface Situation {
  readonly view: ClusterView
  readonly policy: Policy
  /** The voters that are not leaving. */
  readonly voters: readonly MemberView[]
  /** The healthy observers that may become voters. */
  readonly candidates: readonly MemberView[]
  /** The candidates that have been healthy for long enough. */
  readonly spares: readonly MemberView[]
}

type Rule = (situation: Situation) => Iterable<Step>

const departureRules: readonly Rule[] = [dismissAtOnce, dismissHealthyVoters]
const allRules: readonly Rule[] = [
  dismissAtOnce,
  addVoter,
  dismissHealthyVoters,
  replaceFailedVoters,
  dropExtraVoter,
  spreadOverZones,
  removeSilentObservers,
]

export function decide(view: ClusterView, policy: Policy): Step {
  const hasDepartures = view.members.some(({ isLeaving }) => isLeaving)
  if (!policy.enabled && !hasDepartures) return wait('disabled', 'Autopilot is off.')
  const unsupported = unsupportedReason(view)
  if (unsupported !== undefined) return wait('unsupported', unsupported)
  if (view.isReconfiguring) return wait('reconfiguring', 'A reconfiguration is in flight.')
  if (failureTolerance(view) < 0) return wait('no-quorum', 'The healthy voters are not a quorum.')

  const situation = situationOf(view, policy)
  const waits: Wait[] = []
  for (const rule of policy.enabled ? allRules : departureRules) {
    for (const step of rule(situation)) {
      const checked = step.action === 'wait' ? step : checkedStep(situation, step)
      if (checked.action !== 'wait') return checked
      waits.push(checked)
    }
  }
  return (
    waits.toSorted((a, b) => urgencyOf(b) - urgencyOf(a))[0] ??
    wait('steady', `The ensemble has its target of ${counted(policy.voters)}.`)
  )
}

/** Why the ensemble can be changed only by hand, if that is so. */
function unsupportedReason(view: ClusterView): string | undefined {
  if (view.isWeighted) return 'The configuration has groups or weights. Change it with reconfig.'
  const other = view.members.find(({ isUnmanaged }) => isUnmanaged)
  return (
    other &&
    `Server ${other.id} runs Apache ZooKeeper, or has neither autopilot nor joining turned on.`
  )
}

function situationOf(view: ClusterView, policy: Policy): Situation {
  const staying = view.members.filter(({ isLeaving }) => !isLeaving)
  const observers = staying.filter(({ isVoter, isObserverOnly }) => !isVoter && !isObserverOnly)
  const candidates = observers.filter(({ isHealthy }) => isHealthy)
  const spares = candidates.filter(({ forMs }) => forMs >= policy.stableAfterMs)
  return { view, policy, voters: staying.filter(({ isVoter }) => isVoter), candidates, spares }
}

/** Turns an unsafe change into a wait, and the safe demotion of the leader into a transfer. */
function checkedStep({ view, voters }: Situation, step: Change): Step {
  const { action, serverId } = step
  const { isDiverged, isLeaving } = view.members.find(({ id }) => id === serverId)!
  const objection =
    isDiverged === true && !isLeaving
      ? 'it has another history. Run "quorate status", and choose which one to keep'
      : objectionTo(view, step)
  if (objection !== undefined) {
    return wait('unsafe', `Cannot ${action} server ${serverId}: ${objection}.`)
  }
  if (serverId !== view.leaderId || !view.canTransfer) return step
  const successor = voters
    .filter(({ isHealthy }) => isHealthy)
    .toSorted((a, b) => b.forMs - a.forMs || a.id - b.id)[0]
  return successor === undefined
    ? step
    : change(view, 'transfer', successor, `The leader, server ${serverId}, is leaving.`)
}

/** Leaving members that contribute nothing to the quorum. */
function* dismissAtOnce({ view }: Situation): Iterable<Step> {
  for (const member of view.members.filter(({ isLeaving }) => isLeaving)) {
    const reason = `Server ${member.id} is leaving.`
    if (!member.isVoter) yield change(view, 'remove', member, reason)
    else if (!member.isHealthy) yield change(view, 'demote', member, reason)
  }
}

/** Runs after `addVoter`, so a spare takes over before a healthy voter goes. The leader goes last. */
function* dismissHealthyVoters({ view }: Situation): Iterable<Step> {
  const leaving = votersOf(view)
    .filter(({ isLeaving, isHealthy }) => isLeaving && isHealthy)
    .toSorted((a, b) => Number(a.id === view.leaderId) - Number(b.id === view.leaderId))
  for (const member of leaving) {
    yield change(view, 'demote', member, `Server ${member.id} is leaving.`)
  }
}

function* addVoter({ view, policy, voters, candidates, spares }: Situation): Iterable<Step> {
  const count = voters.length
  const target = Math.max(policy.voters, view.votersMin)
  if (count >= target) return
  const needed = sparesNeeded(count, { target, votersMin: view.votersMin })
  const shortage = `The ensemble has ${count} of ${counted(target)}`
  const healthy = voters.filter(({ isHealthy }) => isHealthy)
  const spare = leastCrowded(spares, healthy)
  if (spare !== undefined && spares.length >= needed) {
    const reason = `${shortage}, and server ${spare.id} has been caught up for ${formatDuration(spare.forMs)}.`
    yield change(view, 'promote', spare, reason)
  } else if (candidates.length >= needed) {
    const reason = `${shortage}. An observer must stay caught up for ${formatDuration(policy.stableAfterMs)} before it is promoted.`
    yield wait('stabilizing', reason)
  } else {
    const missing = needed - candidates.length === 1 ? 'another server' : 'two more servers'
    yield wait('no-spare', `${shortage}, and needs ${missing} to grow.`)
  }
}

/** Demotes first, so the quorum does not grow while the voter is down. `addVoter` then promotes the spare. */
function* replaceFailedVoters({ view, policy, voters, spares }: Situation): Iterable<Step> {
  const down = voters.filter(({ isHealthy }) => !isHealthy).toSorted((a, b) => b.forMs - a.forMs)
  for (const voter of down) {
    const failure = `Voter ${voter.id} has been unhealthy for ${formatDuration(voter.forMs)}`
    if (voter.forMs < policy.deadAfterMs) {
      const reason = `Voter ${voter.id} is not healthy. It can be replaced after ${formatDuration(policy.deadAfterMs)}.`
      yield wait('voter-unhealthy', reason)
    } else if (voters.length > policy.voters) {
      yield change(view, 'demote', voter, `${failure}, and there are enough other voters.`)
    } else if (spares.length > 0) {
      yield change(view, 'demote', voter, `${failure}, and a spare is ready.`)
    } else {
      yield wait('no-spare', `Voter ${voter.id} has failed, and no spare is ready to replace it.`)
    }
  }
}

/** Waits for unhealthy voters: one that was just promoted may still be reconnecting, and one that has failed should go first. */
function* dropExtraVoter({ view, policy, voters }: Situation): Iterable<Step> {
  if (voters.length <= Math.max(policy.voters, view.votersMin)) return
  if (voters.some(({ isHealthy }) => !isHealthy)) return
  const followers = voters.filter(({ id }) => id !== view.leaderId)
  const extra = mostCrowded(followers, voters)
  if (extra === undefined) return
  const zone = neighbours(extra, voters) > 0 ? ` Zone ${extra.zone} has the most voters.` : ''
  const reason = `The ensemble has ${voters.length} voters, and the target is ${policy.voters}.${zone}`
  yield change(view, 'demote', extra, reason)
}

/** Promotes a spare in a zone that lacks voters. `dropExtraVoter` then demotes a voter in the fullest zone. */
function* spreadOverZones({ view, policy, voters, spares }: Situation): Iterable<Step> {
  if (voters.length !== policy.voters || voters.length < votersOf(view).length) return
  if (voters.some(({ isHealthy, forMs }) => !isHealthy || forMs < policy.stableAfterMs)) return
  const zoned = spares.filter(({ zone }) => zone !== undefined)
  const spare = leastCrowded(zoned, voters)
  const crowded = mostCrowded(voters, voters)
  if (spare === undefined || crowded === undefined) return
  const few = neighbours(spare, voters)
  const many = neighbours(crowded, voters) + 1
  if (few + 1 >= many) return
  const reason = `Zone ${crowded.zone} has ${many} voters, and zone ${spare.zone} has ${few}.`
  yield change(view, 'promote', spare, reason)
}

function* removeSilentObservers({ view, policy }: Situation): Iterable<Step> {
  if (view.hasHiddenObservers) return
  for (const member of view.members) {
    if (member.isVoter || member.isHealthy || member.silentMs < policy.removeAfterMs) continue
    const reason = `Observer ${member.id} has been silent for ${formatDuration(member.silentMs)}.`
    yield change(view, 'remove', member, reason)
  }
}

/** Of several reasons to wait, the one that an operator most needs to see is reported. */
function urgencyOf({ code }: Wait): number {
  return ['stabilizing', 'no-spare', 'voter-unhealthy', 'unsafe'].indexOf(code)
}

function change(view: ClusterView, action: Action, member: MemberView, reason: string): Change {
  return { action, serverId: member.id, version: view.version, reason }
}

function wait(code: WaitCode, reason: string): Wait {
  return { action: 'wait', code, reason }
}

function counted(voters: number): string {
  return voters === 1 ? '1 voter' : `${voters} voters`
}
