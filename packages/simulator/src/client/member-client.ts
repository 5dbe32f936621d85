/**
 * A process that uses all membership recipes on the real client library. It maintains nodes, joins a group and a party, registers a
 * service, sends heartbeats, shares items, a configuration and a value, waits at barriers and runs scheduled jobs. Each of these is a
 * separate job (`jobs/`). It reports the recipes' results to the checkers, and its socket is tapped like that of every real client.
 *
 * 1. After losing a session, some processes renew it on the same client object, and others create a new client.
 * 2. When asked to stop, the process makes no more changes and stays a member. After {@link restMs} it reports its view. All member
 *    processes do so at the same time, when no change is in flight.
 */
import type { StateChange, ZooKeeper } from '@quorate/client/core'
import type { MemberObservation } from '../history/member-observation.ts'
import type { Host } from '../host.ts'
import type { ApplicationParts } from './application-process.ts'
import { JobProcess } from './job-process.ts'
import { BarrierJob } from './jobs/barrier-job.ts'
import { ConfigJob } from './jobs/config-job.ts'
import { DetectorJob } from './jobs/detector-job.ts'
import { DiscoveryJob } from './jobs/discovery-job.ts'
import { FiringJob } from './jobs/firing-job.ts'
import { GroupJob } from './jobs/group-job.ts'
import { keepPersistentNode, keepTtlNode } from './jobs/kept-node-job.ts'
import type { JobParts, MemberJob } from './jobs/member-job.ts'
import { PartitionJob } from './jobs/partition-job.ts'
import { PartyJob } from './jobs/party-job.ts'
import { firePeriodically } from './jobs/periodic-job.ts'
import { SharedValueJob } from './jobs/shared-value-job.ts'

/**
 * Long enough for outstanding calls and waits to finish, and for their changes to reach every client. A cache's stream may wait for 5 s
 * on a server that has just started and cannot copy the changes that it lacks.
 */
const restMs = 6_500
/** A write that a lost session has left unanswered may wait two timeouts for its outcome. Its recipe then needs time to repeat it. */
const lastWritesMsOf = (timeoutMs: number): number => 2 * timeoutMs + 1_000
/** The maximum delay before another attempt to get the first session. */
const reconnectMsMax = 300

export class MemberClient extends JobProcess {
  #jobs: readonly MemberJob[] = []
  #hasRested = false
  /** On the monotonic clock. */
  #lastWritesEndMs = 0
  /** Whether the session that was open when the load ended is lost. */
  #hasLostLastSession = false

  constructor(host: Host, parts: ApplicationParts) {
    super(host, parts, 'member client')
  }

  override get isIdle(): boolean {
    return this.#hasRested
  }

  override stop(): void {
    super.stop()
    // A move ends a local session, and with it any write that repairs a node.
    this.movesAround = false
    this.later(restMs, 'reports its view', () => this.#rest())
  }

  protected override open(): void {
    const onExpired = this.random.chance(0.6) ? 'renew' : 'end'
    const zk = this.makeClient({ onExpired })
    let timeoutMs = zk.timeout
    zk.on(
      'state',
      this.guarded(zk, ({ state }: StateChange) => {
        if (state === 'connected') timeoutMs = zk.timeout
        if (state === 'connected') this.#begin(zk)
        else if (state === 'idle') this.#connectLater(zk)
        if (state !== 'expired') return
        if (onExpired === 'renew') return this.#sessionLost(timeoutMs)
        this.#tell(zk, { type: 'memberEnded', client: this.host.name })
        this.#jobs = []
        this.openAnother()
      }),
    )
    zk.connect()
  }

  /** Starts the jobs once connected, because calls made before the first session fail if it is not established in time. */
  #begin(zk: ZooKeeper): void {
    if (this.#jobs.length > 0) return
    const parts = this.#jobParts(zk)
    this.#jobs = [
      keepPersistentNode(parts),
      keepTtlNode(parts),
      new GroupJob(parts),
      new DiscoveryJob(parts),
      new DetectorJob(parts),
      new PartitionJob(parts),
      new ConfigJob(parts),
      new BarrierJob(parts),
      new PartyJob(parts),
      new SharedValueJob(parts),
      new FiringJob(parts),
      firePeriodically(parts),
    ]
  }

  #connectLater(zk: ZooKeeper): void {
    this.later(this.random.below(reconnectMsMax), 'connects again', () => {
      if (zk !== this.zk) return
      this.parts.turns.begin()
      zk.connect()
    })
  }

  protected override dies(): void {
    super.dies()
    this.#jobs = []
    this.parts.world.observe({ type: 'memberEnded', client: this.host.name })
  }

  #jobParts(zk: ZooKeeper): JobParts {
    return {
      client: this.host.name,
      zk,
      random: this.random,
      nowMs: () => this.host.monotonicMs,
      observe: (observation) => this.#tell(zk, observation),
      holds: (pathPrefix, grant) => this.holds(zk, pathPrefix, grant),
      pause: (delayMs) => this.pause(delayMs),
      loop: (job) => this.loop(zk, job),
      follow: (job) => this.follow(zk, job),
      isStopping: () => this.isStopping,
    }
  }

  #tell(zk: ZooKeeper, observation: MemberObservation): void {
    if (zk === this.zk) this.parts.world.observe(observation)
  }

  #sessionLost(timeoutMs: number): void {
    if (this.#hasLostLastSession) return
    this.#hasLostLastSession = this.isStopping
    const endMs = this.host.monotonicMs + lastWritesMsOf(timeoutMs)
    this.#lastWritesEndMs = Math.max(this.#lastWritesEndMs, endMs)
  }

  #rest(): void {
    const leftMs = this.#lastWritesEndMs - this.host.monotonicMs
    if (leftMs > 0) return this.later(leftMs, 'reports its view', () => this.#rest())
    this.#hasRested = true
    const views = new Map<string, ReadonlyMap<string, string | undefined>>()
    let items: readonly string[] | undefined
    let config: string | undefined
    for (const rest of this.#jobs.map((job) => job.rest())) {
      if (rest.parent !== undefined) views.set(rest.parent, rest.values!)
      items ??= rest.items
      config ??= rest.config
    }
    this.parts.world.observe({ type: 'rested', client: this.host.name, views, items, config })
  }
}
