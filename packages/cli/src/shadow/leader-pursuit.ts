/**
 * Keeps the shadow connected to the current leader for as long as that is harmless.
 *
 * 1. An Apache leader queues without limit for a slow learner, so the shadow leaves for good when it lags.
 * 2. Each connection may cost the leader a snapshot, so the shadow gives up after a few in quick succession.
 * 3. A synchronisation that fails counts even if the leader has changed, because sending the snapshot may have caused that.
 */
import { reasonOf } from '@quorate/data-tools/reporting'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { ShadowReplica } from '@quorate/server/shadow-replica'
import type { Leader, LeaderSearch } from './leader-search.ts'
import type { Observations } from './observations.ts'
import { pause } from './pause.ts'
import { lagging, ShadowError } from './shadow-error.ts'

export interface Pursuit {
  readonly replica: Pick<
    ShadowReplica,
    'state' | 'zxid' | 'failure' | 'isSecretRefused' | 'lastEnd' | 'follow' | 'leave'
  >
  readonly search: Pick<LeaderSearch, 'find' | 'zxidOf'>
  readonly seen: Observations
  readonly lagMsMax: number
  readonly signal: AbortSignal
  readonly warn: (text: string) => void
}

const pollMs = 50
const attemptsMax = 3
/** How long the shadow looks for a leader, and how long a connection must last not to count as a failed attempt. */
const patienceMs = 300_000

/** Runs until the signal is aborted. The caller then leaves the leader. @throws ShadowError */
export async function pursueLeaders(pursuit: Pursuit, first: Leader): Promise<void> {
  const { replica, seen, signal, warn } = pursuit
  let attemptCount = 0
  for (let leader = first; await outlast(pursuit, 'busy');) {
    const name = `server ${leader.member.id} at ${formatHostPort(leader.member.quorumAddresses[0]!)}`
    const startMs = performance.now()
    replica.follow(leader.member)
    const hasFollowed = (await outlast(pursuit, 'synchronising')) && replica.state === 'following'
    if (hasFollowed) {
      warn(`Following ${name} from zxid 0x${formatZxid(replica.zxid)}.`)
      await watchLag(pursuit, leader)
    }
    checkReplica(pursuit)
    if (signal.aborted) return
    const { code, reason = 'it no longer answers srvr as the leader' } = replica.lastEnd ?? {}
    if (code === 'LOG_BEHIND') throw lagging(`${reason}.`)
    replica.leave()
    warn(`Not following ${name}: ${reason}.`)
    const hasLasted = performance.now() - startMs >= patienceMs
    const next = await nextLeader(pursuit, leader)
    const isReplaced = next.epoch !== leader.epoch
    if (isReplaced) seen.counts.leaderChanges++
    attemptCount = hasFollowed && (hasLasted || isReplaced) ? 0 : attemptCount + 1
    if (attemptCount >= attemptsMax) {
      const advice = isReplaced
        ? 'The leader changed while the shadow synchronised. Check in its log that sending a snapshot did not overload it.'
        : "This host must reach that port. If the members use sslQuorum or quorum.auth, pass --config with a member's zoo.cfg, its JVM flags in JVMFLAGS, and a certificate or login that the leader accepts from this host. The leader's log has its reason."
      const message = `Gave up on ${name} after ${attemptsMax} attempts: ${reason}. ${advice}`
      throw new ShadowError('SHADOW_REFUSED', message)
    }
    leader = next
  }
}

/** Waits until the replica has left a state. @returns false if the signal is aborted */
async function outlast(pursuit: Pursuit, state: 'busy' | 'synchronising'): Promise<boolean> {
  const { replica, signal, lagMsMax } = pursuit
  const limitMs = 6 * lagMsMax
  const endMs = performance.now() + limitMs
  while (replica.state === state && !signal.aborted) {
    checkReplica(pursuit)
    if (performance.now() > endMs)
      throw lagging(
        `it did not synchronise within ${limitMs / 1_000} s. Use a faster disk or network, or raise --max-lag for a large tree.`,
      )
    await pause(pollMs, signal)
  }
  return !signal.aborted
}

/** Returns when the connection has ended, or when the lag has been unknown for too long. */
async function watchLag(
  { replica, search, signal, lagMsMax }: Pursuit,
  leader: Leader,
): Promise<void> {
  const isFollowing = (): boolean => replica.state === 'following'
  let target = { zxid: 0, atMs: performance.now() }
  while ((await pause(Math.min(1_000, lagMsMax / 4), signal)) && isFollowing()) {
    const zxid = await search.zxidOf(leader)
    const atMs = performance.now()
    if (zxid !== undefined && replica.zxid >= target.zxid) target = { zxid, atMs }
    if (atMs - target.atMs <= lagMsMax) continue
    if (zxid === undefined || !isFollowing()) return
    throw lagging(`it was more than ${lagMsMax / 1_000} s behind. Use a faster machine or network.`)
  }
}

/** @returns the last leader if the signal is aborted */
async function nextLeader({ search, signal }: Pursuit, last: Leader): Promise<Leader> {
  const endMs = performance.now() + patienceMs
  for (let delayMs = 200; await pause(delayMs, signal); delayMs = Math.min(1.5 * delayMs, 5_000)) {
    const found = await search.find(last.epoch)
    if (!(found instanceof ShadowError)) return found
    if (performance.now() > endMs) throw found
  }
  return last
}

function checkReplica({ replica: { failure, isSecretRefused } }: Pursuit): void {
  if (isSecretRefused === true)
    throw new ShadowError(
      'SHADOW_REFUSED',
      "The leader requires the ensemble's join secret, and the shadow has none or another one. Pass the members' secret with --join-secret-file.",
    )
  if (failure === undefined) return
  const detail = failure.cause instanceof Error ? ` (${reasonOf(failure.cause)})` : ''
  const message = `The replica failed: ${reasonOf(failure)}${detail}. Unless the disk is the cause, do not migrate, and report this.`
  throw new ShadowError('SHADOW_FAILED', message, { cause: failure })
}
