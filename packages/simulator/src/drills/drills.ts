/** The recovery drills. Each applies one lasting fault to a healthy ensemble, and states when service is due. */
import { engineDefaults } from '@quorate/consensus/engine/engine-options'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { calmDisk } from '../disk/simulated-disk.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { usPerMs } from '../world.ts'
import { BusyHolder } from './busy-holder.ts'
import type { DrillBed, DrillBedOptions } from './drill-bed.ts'
import { healing } from './healing/healing.ts'
import { lostMajority } from './lost-majority.ts'
import { linksOf, namesOf, type Stage } from './stage.ts'

export interface Drill {
  readonly name: string
  /** The seed picks one, unless the run specifies the number. */
  readonly voterCounts: readonly number[]
  /** The drill runs on every so many seeds, in addition to the one whose turn it is. */
  readonly period?: number
  /** The seed picks one as the round trip of all links. 0 stands for the short links that every drill has by default. */
  readonly roundTripsMs?: readonly number[]
  /** Settings that the drill needs, in place of drawn ones. */
  readonly settings?: DrillBedOptions['settings']
  readonly run: (stage: Stage) => Promise<void>
}

/** The largest packet that passes a tunnel on which path MTU discovery fails. */
const tunnelBytesMax = 1_400
/** How long a stopping server without clients waits for its successor. */
const handoverMsMax = 400
/** How long a lagging link stays narrow after its write should have passed. */
const overdueMs = 2_000
const syncLimitMs = engineDefaults.syncLimit * engineDefaults.tickTimeMs

/** Separates all servers, or one from the others, for up to three minutes. */
async function outage({ bed, clients, random, servers, leader, followers }: Stage): Promise<void> {
  const isolated = random.pick([servers, servers, servers, [leader], followers.slice(0, 1)])
  const rule = random.pick(['drop', 'drop', 'refuse'] as const)
  const durationMs = random.between(5_000, random.pick([40_000, 180_000]))
  const stopWriting = clients.keepWriting(random.pick(servers))
  await bed.sleep(random.below(1_000))
  const what = `an outage of ${durationMs} ms (${rule}) around ${namesOf(isolated)}`
  bed.scheduler.note('drill', 'begins %', what)
  const heal = bed.network.cut(linksOf(bed, isolated), rule)
  await bed.sleep(1_000)
  stopWriting()
  await bed.sleep(durationMs - 1_000)
  heal()
  await clients.expectService(servers, what)
}

/** The leader fails while its likely successor has lost its links to half of the voters, and again while its quorum port is blocked. */
async function cutLinks({ bed, clients, random, leader, followers }: Stage): Promise<void> {
  const { network, root } = bed
  for (const fault of ['links', 'quorum port']) {
    const dead = root.leader!
    const voters = [leader, ...followers].filter((it) => it !== dead)
    const heir = voters.reduce((a, b) => (a.serverId > b.serverId ? a : b))
    const others = voters.filter((it) => it !== heir)
    const rule = random.pick(['drop', 'drop', 'refuse'] as const)
    const isCut = fault === 'links' && voters.length > 3
    // Data groups have no port but the quorum port.
    if (!isCut && bed.paths.length > 1) return
    const far = linksOf(bed, isCut ? others.slice(0, voters.length / 2) : [])
    const heal = network.cut(
      linksOf(bed, [heir]).filter((it) => far.includes(it)),
      rule,
    )
    if (!isCut) network.filterQuorumPort(heir.host, rule)
    const stopWriting = clients.keepWriting(dead)
    await bed.sleep(random.below(1_000))
    stopWriting()
    dead.switchOff(random.chance(0.5))
    const what = `the end of ${dead.host.name}, with the ${isCut ? 'links' : 'quorum port'} of ${heir.host.name} set to ${rule}`
    await clients.expectService(others, what)
    heal()
    network.filterQuorumPort(heir.host, undefined)
    dead.switchOn()
    await bed.settle()
  }
}

/** Ends a leader twice while all or some disks are slow. */
async function slowDisks(stage: Stage): Promise<void> {
  const { bed, random } = stage
  await electSlowly(stage, random.pick([100, 300, 1_000, 1_000]))
  await bed.settle()
  await electSlowly({ ...stage, leader: bed.root.leader! }, 1_000)
}

async function electSlowly(stage: Stage, syncMs: number): Promise<void> {
  const { bed, clients, random, servers, leader } = stage
  const slow = random.chance(0.7) ? servers : random.shuffled(servers).slice(random.between(1, 2))
  const stopWriting = clients.keepWriting(random.pick(servers))
  await bed.sleep(random.below(500))
  if (random.chance(0.5)) stopWriting()
  const syncMostUs = syncMs * usPerMs
  const syncLeastUs = syncMostUs * random.pick([0.5, 0.99, 0.99])
  for (const { disk } of slow) Object.assign(disk.conditions, { syncLeastUs, syncMostUs })
  await bed.sleep(random.below(1_000))
  stopWriting()
  leader.switchOff(random.chance(0.3))
  const what = `the end of ${leader.host.name}, at ${syncMs} ms per fsync on ${namesOf(slow)}`
  await clients.expectService(running(servers), what)
  for (const { disk } of slow) Object.assign(disk.conditions, calmDisk)
  leader.switchOn()
}

/** The leader changes while fsyncs are delayed for clients that await each write. */
async function groupCommit({ bed, clients, random, servers, leader }: Stage): Promise<void> {
  const syncMs = random.between(40, 80)
  const steady = { syncLeastUs: (syncMs - 2) * usPerMs, syncMostUs: syncMs * usPerMs }
  for (const { disk } of servers) Object.assign(disk.conditions, steady)
  const eager = { depthMax: 1, thinkMostMs: 1 }
  const stops = [leader, ...servers].map((it) => clients.keepWriting(it, 0, eager))
  await bed.sleep(random.between(30 * syncMs, 40 * syncMs))
  // The servers wait in vain for this client.
  stops.pop()!()
  await bed.sleep(random.below(2 * syncMs))
  if (random.chance(0.5)) await stopGracefully(bed, leader, true)
  else leader.switchOff(true)
  for (const stop of stops) stop()
  await clients.expectService(running(servers), `the end of ${leader.host.name} under load`)
  for (const { disk } of servers) Object.assign(disk.conditions, calmDisk)
  leader.switchOn()
}

/** Stops one voter after another, most often a leader, until no quorum is left. */
async function gracefulStops(stage: Stage): Promise<void> {
  const { bed, clients, random, servers, leader, followers } = stage
  const voters = [leader, ...followers]
  const stopWriting = clients.keepWriting(random.pick(servers))
  for (;;) {
    await bed.sleep(random.below(1_000))
    const leaders = running(voters).filter((it) => ledBy(bed, it).length > 0)
    const server = random.pick(leaders.length > 0 && random.chance(0.7) ? leaders : running(voters))
    const leavesQuorum = 2 * (running(voters).length - 1) > voters.length
    await stopGracefully(bed, server, leavesQuorum)
    if (!leavesQuorum) break
    await clients.expectService(running(servers), `the graceful stop of ${server.host.name}`)
  }
  stopWriting()
  await bed.sleep(random.below(500))
  const hopeless = running(servers).map((it) => clients.connect(it))
  await bed.sleep(random.between(1_000, 3_000))
  for (const { process } of hopeless) process.kill(false)
  const returning = random.pick(voters.filter(({ isOff }) => isOff))
  returning.switchOn()
  await clients.expectService(running(servers), `the restart of ${returning.host.name}`)
  for (const server of servers) server.switchOn()
}

/** Models SIGTERM: the server hands over the groups that it leads, follows its successors for a moment, and exits. */
async function stopGracefully(
  bed: DrillBed,
  server: EnsembleServer,
  leavesQuorum: boolean,
): Promise<void> {
  server.host.note('is asked to stop')
  const handing = ledBy(bed, server).filter((it) => it.transferLeadership(undefined, true))
  if (handing.length > 0 && !leavesQuorum)
    bed.violate('closed-quorum', `${server.host.name} hands over, but its exit leaves no quorum`)
  const endUs = bed.scheduler.nowUs + handoverMsMax * usPerMs
  while (bed.scheduler.nowUs < endUs && handing.some(({ role }) => role !== 'following'))
    await bed.sleep(5)
  server.host.note('exits')
  server.switchOff(false)
}

/** The links of one server, or of all, drop large packets while a client writes large values. */
async function largePackets(stage: Stage): Promise<void> {
  const { bed, clients, random, servers, leader, followers } = stage
  const affected = random.pick([servers, [leader], followers.slice(0, 1)])
  const links = linksOf(bed, affected)
  const what = `the loss of large packets around ${namesOf(affected)}`
  bed.scheduler.note('drill', 'begins %', what)
  for (const link of links) link.packetBytesMax = tunnelBytesMax
  const entry = random.pick([leader, random.pick(followers)])
  const stopWriting = clients.keepWriting(entry, 2 * tunnelBytesMax)
  await bed.sleep(random.between(1_000, 3_000))
  stopWriting()
  // A server that has forwarded a large request still hears its leader, which gives up on it only after syncLimit.
  const others = [leader, ...followers].filter((it) => it !== entry && !affected.includes(it))
  if (others.length > 0) await clients.expectService(others, `the start of ${what}`)
  await bed.sleep(syncLimitMs + random.below(30_000))
  for (const link of links) link.packetBytesMax = Infinity
  await clients.expectService(servers, `the end of ${what}`)
}

/** One large write fills the narrow link between the leader and a learner, for longer than the sessions of the learner's idle clients last. */
async function laggingLink({ bed, clients, random, servers }: Stage): Promise<void> {
  const leader = bed.root.leader!
  const learner = random.pick(servers.filter((it) => it !== leader))
  const [from, to] = random.chance(0.8) ? [leader, learner] : [learner, leader]
  const link = bed.network.link(from.host.name, to.host.name)
  const writer = clients.connect(from)
  const timeoutsMs = [4_000, random.between(4_000, 8_000)]
  const holders = timeoutsMs.map((ms) => clients.connect(learner, ms))
  for (const [at, holder] of holders.entries())
    await holder.insist({
      type: 'create',
      path: `/lock${at}`,
      data: '',
      mode: CreateMode.ephemeral,
    })
  await bed.sleep(random.below(2_000))
  const lagMs = random.between(6_000, 15_000)
  const what = `a lag of ${lagMs} ms from ${link.from} to ${link.to}`
  bed.scheduler.note('drill', 'begins %', what)
  link.bytesPerMs = random.between(5, 10)
  const write = clients.nextWrite(random.pick(bed.paths), lagMs * link.bytesPerMs)
  const answered = writer.ask(write)
  // A gateway keeps resending a write that outlasts its link's `syncLimit`, so the lag must not depend on the reply.
  await Promise.race([Promise.all([answered, bed.sleep(lagMs)]), bed.sleep(lagMs + overdueMs)])
  link.bytesPerMs = Infinity
  await answered
  await bed.sleep(link.backlogUs(bed.scheduler.nowUs) / usPerMs)
  for (const { process } of [writer, ...holders]) process.kill(false)
  await clients.expectService(servers, what)
  // Unanswered reconnects renew a session too, which `session-lifetimes` cannot see. It finds any session that outlasts this wait.
  await bed.sleep(Math.max(...timeoutsMs) + 2 * engineDefaults.tickTimeMs)
}

/**
 * Holders are busy, lose their leader, and are partitioned, some until their sessions expire. Some close their clients. Their jobs
 * outlast all of that.
 */
async function busyHolders({ bed, random }: Stage): Promise<void> {
  const servers = bed.root.servers.map(({ host }) => host.name)
  const holders = ['holder1', 'holder2'].map((name) => {
    const sessionTimeoutMs = random.between(5_000, 9_000)
    const path = `${random.pick(bed.paths)}-${name}`
    return new BusyHolder(name, bed, { servers, sessionTimeoutMs, path })
  })
  const elected = Promise.withResolvers<void>()
  let busyCount = holders.length
  const job = async (holder: BusyHolder): Promise<void> => {
    if (random.chance(0.25)) holder.closeAfter(random.below(5 * holder.timeoutMs))
    for (let round = 0; round < 2; round++) {
      await holder.beBusy()
      await bed.sleep(random.between(200, 2_000))
    }
    if (--busyCount === 0) {
      if (random.chance(0.3)) bed.root.leader!.end(false)
      elected.resolve(bed.sleep(3_000))
    }
    await elected.promise
    const percent = random.pick([49, random.between(10, 49), random.between(60, 130)])
    await holder.sufferOutage(Math.floor((holder.timeoutMs * percent) / 100))
    await bed.sleep(random.between(holder.timeoutMs, 2 * holder.timeoutMs))
  }
  const giveUp = (): void => bed.violate('liveness', 'the jobs of the holders have not ended')
  const timeout = bed.scheduler.after(120_000 * usPerMs, 'drill', 'gives up', giveUp)
  await Promise.all(holders.map((holder) => holder.run(() => job(holder))))
  timeout.cancel()
}

/** The server's replicas that lead their groups. */
export function ledBy(bed: DrillBed, server: EnsembleServer): readonly EnsembleServer[] {
  return bed.replicasOn(server).filter(({ role }) => role === 'leading')
}

function running(servers: readonly EnsembleServer[]): readonly EnsembleServer[] {
  return servers.filter(({ isOff }) => !isOff)
}

export const drills: readonly Drill[] = [
  { name: 'drill.large-packets', voterCounts: [3, 3, 3, 5], run: largePackets },
  { name: 'drill.outage', voterCounts: [3, 3, 3, 3, 3, 5], run: outage },
  { name: 'drill.slow-disks', voterCounts: [3, 5, 5, 5], run: slowDisks },
  { name: 'drill.graceful-stops', voterCounts: [3, 3, 5], run: gracefulStops },
  { name: 'drill.lagging-link', voterCounts: [3, 3, 3, 5], run: laggingLink },
  {
    name: 'drill.cut-links',
    voterCounts: [3, 5, 5],
    period: 5,
    roundTripsMs: [0, 0, 0, 150, 300, 600],
    run: cutLinks,
  },
  {
    name: 'drill.busy-holders',
    voterCounts: [3],
    period: 6,
    settings: { localSessions: 'none' },
    run: busyHolders,
  },
  { name: 'drill.group-commit', voterCounts: [3, 3, 5], period: 5, run: groupCommit },
  { name: 'drill.lost-majority', voterCounts: [3, 3, 3, 5], period: 4, run: lostMajority },
  {
    name: 'drill.healing',
    voterCounts: [3],
    period: 7,
    settings: { localSessions: 'none', containerCheckIntervalMs: 1_000 },
    run: healing,
  },
]
