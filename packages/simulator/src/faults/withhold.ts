/**
 * Withholds acknowledgements from the leader for a moment, so that it can propose but not commit. Meanwhile one follower loses its
 * connection. When that follower reconnects to the same leader, its log is ahead of what the leader has committed, so the excess is
 * truncated and sent again. If the leader crashes instead, the others continue with or without its proposals.
 *
 * Sometimes only slow follower disks delay the acknowledgements. The followers' clients then keep writing, and those that lose their server
 * reach the leader while the outcomes of their writes are still undecided.
 */
import { calmDisk } from '../disk/simulated-disk.ts'
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import type { Machine } from '../server/machine.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'

/** How long acknowledgements are withheld before the connection is reset. */
const busyMsMin = 20
const busyMsMax = 300
/** How long they are withheld after the reset. Both periods together are shorter than the timeout for a silent follower. */
const withheldMsMin = 100
const withheldMsMax = 600
/** The retry interval while no follower's log is ahead of the leader's commits. A reset would then have no effect. */
const nothingProposedMs = 10
const crashChance = 0.15
const onlyDisksChance = 0.5
/** How many times, and at what interval, the fault checks for a leader with followers. */
const looksMax = 12
const lookPauseMs = 50

export const withhold: Fault = {
  name: 'network.withhold',
  weight: 24,
  durationLeastMs: 1_000,
  durationMostMs: 1_600,
  isDelicate: true,
  begin(targets, random) {
    const { ensemble, world } = targets
    if (ensemble === undefined) return undefined
    let end: (() => void) | undefined
    let looksLeft = looksMax
    let next: Appointment | undefined
    const look = (): void => {
      const { leader } = ensemble
      const followers = ensemble.servers.filter(({ role }) => role === 'following')
      if (leader !== undefined && followers.length >= 2)
        end = withholdFrom(leader, followers, { targets, random })
      else if (--looksLeft > 0)
        next = world.scheduler.after(lookPauseMs * usPerMs, 'nemesis', 'waits for a leader', look)
    }
    look()
    return () => {
      next?.cancel()
      end?.()
    }
  },
}

/** @returns a function that ends the fault */
function withholdFrom(
  leader: EnsembleServer,
  followers: readonly EnsembleServer[],
  { targets, random }: { readonly targets: FaultTargets; readonly random: Prng },
): () => void {
  const { network, world } = targets
  const to = leader.host.name
  // A slow disk delays only acknowledgements, so the clients of those servers can keep sending writes.
  const one = random.pick(followers)
  const blocked = random.chance(onlyDisksChance)
    ? []
    : followers.filter((it) => it === one || random.chance(0.5))
  for (const { host } of blocked) network.block(host.name, to, 'network.withhold')
  const hasten = slowDown(followers.filter((it) => !blocked.includes(it)))
  const free = (name: string): void => network.unblock(name, to, 'network.withhold')
  const later = (delayMs: number, what: string, run: () => void): Appointment =>
    world.scheduler.after(delayMs * usPerMs, 'nemesis', what, run)
  const crashes = random.chance(crashChance)
  const cut = (): void => {
    if (crashes) return leader.end(random.chance(0.5))
    const held = blocked.length === 0 ? followers : blocked
    const lost = held.find(({ loggedZxid }) => loggedZxid > leader.lastZxid)
    if (lost === undefined) {
      loss = later(nothingProposedMs, 'waits for a proposal', cut)
      return
    }
    disconnect(targets, lost, to)
    free(lost.host.name)
  }
  const busyMs = random.between(busyMsMin, busyMsMax)
  let loss = later(busyMs, 'resets a connection to the leader', cut)
  const end = (): void => {
    loss.cancel()
    for (const { host } of blocked) free(host.name)
    hasten()
  }
  const withheldMs = random.between(withheldMsMin, withheldMsMax)
  const release = later(busyMs + withheldMs, 'lets acknowledgements through', end)
  return () => {
    release.cancel()
    end()
  }
}

export function slowDown(servers: readonly Machine[]): () => void {
  for (const { disk } of servers) {
    disk.conditions.isSlow = true
    disk.conditions.syncMostUs = withheldMsMax * usPerMs
  }
  return () => {
    for (const { disk } of servers) {
      disk.conditions.isSlow = false
      disk.conditions.syncMostUs = calmDisk.syncMostUs
    }
  }
}

export function disconnect({ network }: FaultTargets, server: EnsembleServer, from: string): void {
  for (const near of network.connections) {
    if (near.port !== 'quorum' || near.host !== server.host || near.peer?.host.name !== from)
      continue
    near.peer.fail('the connection was reset')
    near.fail('the connection was reset')
  }
}
