/**
 * Steers random faults towards rare states. It starts transitions, and it starts faults when the code reaches a probe.
 *
 * 1. A probe only schedules a fault, so no fault interrupts the code that reached the probe.
 * 2. The chance of a fault grows with the time since the probe was last reached, so frequent probes do not crowd out rare ones.
 * 3. Nothing starts outside the fault phase.
 */
import type { Fault, FaultTargets } from '../faults/fault.ts'
import { later } from '../faults/leader-changes.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import { usPerMs } from '../world.ts'
import { type AimedFault, aimedFaults } from './aimed-faults.ts'

const marker = { weight: 0, durationMostMs: 0, begin: () => undefined }
const steeredFault: Fault = { ...marker, name: 'steered.fault' }
const steeredTransition: Fault = { ...marker, name: 'steered.transition' }
/** Markers only. Each turns on its half of the steering. */
export const steeringFaults: readonly Fault[] = [steeredFault, steeredTransition]

/** The share of probes that a seed draws, besides those whose names end in `-begins`. */
const drawnShare = 0.1
/** The mean time between the faults at a probe that is reached all the time. A seed picks one for each probe. */
const periodsMs = [3_000, 15_000, 60_000, 60_000]
/** The longest pause between two transitions. Each seed picks one. */
const transitionPausesMsMax = [300, 600, 600, 5_000]
/** The same for elections. Sessions expire only under a leader that lasts. */
const electionPausesMsMax = [300, 800, 2_000, 20_000]
/** Reconfigurations rule out a loss of data for a while, so the two take turns. */
const turnMs = 3_000
/** No transition or election follows a delayed transition for this long. */
const quietMs = 200
const kinds = [...Object.keys(aimedFaults), 'crash', 'crash', 'cut'] as readonly AimedFault[]
/** These leave proposals in flight. */
const delays: readonly AimedFault[] = ['delay', 'slow quorum', 'backlog', 'backlog', 'backlog']
/** Some transitions are only the return of a server or of its clients. */
const departures: readonly AimedFault[] = [
  'crash',
  'client reset',
  'write errors',
  'full disk',
  'full disk',
]

export class Steering {
  readonly #targets: FaultTargets
  readonly #faults: readonly Fault[]
  readonly #mayDisturb: () => boolean
  readonly #random: Prng
  readonly #paceByProbe = new Map<string, { readonly periodMs: number; reachedAtUs: number }>()
  readonly #ends = new Set<() => void>()
  #isActive = false
  #quietUntilUs = 0

  /** @param mayDisturb whether the faults that are active allow another one */
  constructor(targets: FaultTargets, faults: readonly Fault[], mayDisturb: () => boolean) {
    this.#targets = targets
    this.#faults = faults
    this.#mayDisturb = mayDisturb
    this.#random = targets.world.random.fork('steering')
  }

  start(): void {
    this.#isActive = true
    if (this.#faults.includes(steeredTransition)) this.#planTransition()
    if (this.#faults.includes(steeredTransition) && this.#targets.load !== undefined)
      this.#planElection()
  }

  stop(): void {
    this.#isActive = false
    for (const end of this.#ends) end()
  }

  reached(probe: string, hostName: string): void {
    if (!this.#isActive || !this.#faults.includes(steeredFault) || !this.#isDue(probe)) return
    const { servers, clients, world } = this.#targets
    const random = this.#random
    const host = [...servers, ...clients].find((it) => it.host.name === hostName)?.host
    if (host === undefined || !this.#mayDisturb()) return
    const peer = this.#peerOf(host)
    if (random.chance(0.5)) this.#targets.load?.burst(0, 20)
    const next = (): void =>
      this.#after(random.below(random.pick([1, 1, 10, 100])), () => {
        world.faults.hit('steered.fault')
        this.#begin(random.pick(kinds), probe, random.shuffled([host, peer]))
        if (random.chance(0.35)) next()
      })
    const server = servers.find((it) => it.host === host)
    // This step lasts for a single fsync, which the random faults would nearly always miss.
    if (probe === 'history.spare-sync-begins') return server?.crashAtOperation(1, next)
    const disk = server?.disk
    if (disk === undefined || random.chance(0.6)) return next()
    const count = random.between(1, 10)
    disk.interruptAfter(probe, { count, counts: () => true, goesOn: true }, next)
  }

  #isDue(probe: string): boolean {
    let pace = this.#paceByProbe.get(probe)
    if (pace === undefined) {
      const random = this.#random.fork(probe)
      const isDrawn = probe.endsWith('-begins') || random.chance(drawnShare)
      pace = { periodMs: isDrawn ? random.pick(periodsMs) : Infinity, reachedAtUs: 0 }
      this.#paceByProbe.set(probe, pace)
    }
    const { nowUs } = this.#targets.world.scheduler
    const sinceMs = (nowUs - pace.reachedAtUs) / usPerMs
    pace.reachedAtUs = nowUs
    return pace.periodMs < Infinity && this.#random.chance(sinceMs / pace.periodMs)
  }

  #planTransition(): void {
    const { ensemble, load, reconfigurations, world } = this.#targets
    const random = this.#random
    if (ensemble === undefined) return
    const turn = Math.floor(world.scheduler.nowUs / usPerMs / turnMs)
    const hasFewVoters = (ensemble.leader?.membership?.quorums.voterIds.length ?? 3) < 3
    const isForRepairs = !hasFewVoters && random.fork(`turn ${turn}`).chance(0.55)
    ensemble.isMembershipFrozen = isForRepairs && reconfigurations !== undefined
    const pauseMsMax =
      random.fork('pause').pick(transitionPausesMsMax) / (load === undefined ? 1 : 2)
    this.#after(random.below(pauseMsMax), () => {
      this.#planTransition()
      if (this.#hitsEarlyCommit()) return
      const usual = isForRepairs ? 'data loss' : 'reconfiguration'
      const kind = random.chance(0.3) ? random.pick(departures) : usual
      const members = ensemble.members?.filter(
        (it) => kind !== 'data loss' || ensemble.mayLoseDisk(it),
      )
      if (members === undefined || members.length === 0 || !this.#mayStart()) return
      const { host } = random.pick(members)
      const link = [host, this.#peerOf(host)]
      if (random.chance(0.8)) load?.burst(0, 10)
      const isDelayed = random.chance(kind === 'reconfiguration' ? 0.25 : 0.7)
      if (isDelayed) {
        this.#quietUntilUs = world.scheduler.nowUs + quietMs * usPerMs
        this.#after(8, () => this.#begin(random.pick(delays), 'a transition', link))
      }
      this.#after(random.between(5, 15) * (isDelayed ? 3 : 1), () =>
        this.#begin(kind, 'a transition', link),
      )
    })
  }

  /** Most other elections follow a timeout, and waiting for one costs more than the election. */
  #planElection(): void {
    const random = this.#random
    this.#after(random.below(random.fork('elections').pick(electionPausesMsMax)), () => {
      this.#planElection()
      const host = this.#targets.ensemble?.leader?.host
      if (host === undefined || !this.#mayStart()) return
      const link = [host, this.#peerOf(host)]
      const kind = random.chance(0.4) ? random.pick(['crash', 'crash loop'] as const) : 'handover'
      // The logs then differ.
      if (random.chance(0.15)) this.#begin(random.pick(['delay', 'isolation']), 'an election', link)
      if (random.chance(0.6)) this.#targets.load!.burst(0, 15)
      this.#after(random.between(10, 30), () => this.#begin(kind, 'an election', link))
    })
  }

  /** A follower is rarely ahead of its leader's commits. It then loses its connection and its disk, while nothing else can commit. */
  #hitsEarlyCommit(): boolean {
    const { leader, servers } = this.#targets.ensemble!
    const ahead =
      leader && servers.find((it) => it.role === 'following' && it.lastZxid > leader.lastZxid)
    if (leader === undefined || ahead === undefined || this.#random.chance(0.4)) return false
    for (const kind of ['slow quorum', 'cut', 'data loss', 'full disk'] as const)
      if (kind !== 'full disk' || ahead.dataLostAtUs === undefined)
        this.#begin(kind, 'an early commit', [ahead.host, leader.host])
    return true
  }

  #mayStart(): boolean {
    return this.#targets.world.scheduler.nowUs >= this.#quietUntilUs && this.#mayDisturb()
  }

  /** The leader of a learner, the server of a client, or the newest learner of a leader. Otherwise, and sometimes anyway, any server. */
  #peerOf(host: Host): Host {
    const { network, servers } = this.#targets
    const near = network.connections.findLast(({ port, host: dialler, peer }) =>
      dialler === host ? port !== 'election' : port === 'quorum' && peer!.host === host,
    )
    const linked = near?.host === host ? near.peer!.host : near?.host
    const others = servers.map((it) => it.host).filter((it) => it !== host)
    if (linked !== undefined && this.#random.chance(0.8)) return linked
    return others.length === 0 ? host : this.#random.pick(others)
  }

  #begin(kind: AimedFault, cause: string, link: readonly Host[]): void {
    const host = link[0]!
    const peer = link[1]!
    const { servers, world } = this.#targets
    const random = this.#random
    const server = servers.find((it) => it.host === host) ?? servers.find((it) => it.host === peer)
    if (server === undefined) return
    world.scheduler.note('nemesis', 'aims % at % for %', kind, `${host.name} (${peer.name})`, cause)
    const durationMs = random.between(50, random.pick([200, 800, 800]))
    const endFault = aimedFaults[kind]({ ...this.#targets, random, host, peer, server, durationMs })
    if (endFault === undefined) return
    const end = (): void => {
      if (this.#ends.delete(end)) endFault()
    }
    this.#ends.add(end)
    // Some outlast the timeout for a silent peer.
    later(this.#targets, durationMs * random.pick([1, 1, 3]), `ends the ${kind}`, end)
  }

  #after(delayMs: number, run: () => void): void {
    later(this.#targets, delayMs, 'steers', () => {
      if (this.#isActive) run()
    })
  }
}
