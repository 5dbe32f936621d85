/**
 * One replica of a group, and the channels through which gateways and the controller reach it.
 *
 * 1. Between terms, the channels whose lanes the replica holds stay open. All others are closed.
 * 2. A channel writes once per chunk of its input and once per event-loop iteration.
 */
import type {
  Appointment,
  Clock,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { ServerReplica, type ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { GroupMode } from '@quorate/replica/group/group-mode'
import type { GroupService } from '@quorate/replica/group/group-service'
import type { GroupLeader, LeaderRules } from '@quorate/replica/group/leader-rules'
import type { ControlChange } from '@quorate/tree/partition/control-table'
import type { Tree } from '@quorate/tree/tree'
import type { EnsembleHealth } from '../health/ensemble-health.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import { UnitFinder } from '../model/unit-finder.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import { GroupRules } from '../rules/group-rules.ts'
import { markerOf } from './changes/markers.ts'
import { journalDefaults, type JournalLimits } from './event-journal.ts'
import { memberQueries } from './queries/member-queries.ts'
import type { AnyQueries } from './queries/query-table.ts'
import { WriteCounts } from './queries/write-counts.ts'
import { type ChannelHost, ServedChannel } from './served-channel.ts'
import { ServedGroup } from './served-group.ts'
import { servesUnit } from './served-units.ts'

export interface GroupEndpointParts {
  readonly group: GroupId
  readonly patterns: UnitPatterns
  /** As for an unpartitioned replica. */
  readonly parts: ServerReplicaParts
  /** Default: a minute, and 64 MiB. */
  readonly journalLimits?: JournalLimits | undefined
  /** The root group only: answers the query `health` while this replica leads. */
  readonly health?: (() => EnsembleHealth | undefined) | undefined
  /** Is called when the replica has lost its leader and begins to hold its lanes. See `GroupMode.serviceHeld`. */
  readonly held?: ((contactMs: number) => void) | undefined
}

/** How long a channel without other output may lag behind the group's position. */
const positionDelayMs = 100
const tickMs = 1_000

export class GroupEndpoint {
  /** The caller starts, drives and stops it. */
  readonly replica: ServerReplica
  readonly #core: EndpointCore

  constructor(parts: GroupEndpointParts) {
    this.#core = new EndpointCore(parts)
    this.replica = this.#core.replica
  }

  /** Undefined while the replica neither serves nor holds its lanes. */
  get service(): GroupService | undefined {
    return this.#core.served?.service
  }

  /** Takes a channel. It may be called at any time. */
  accept(link: PeerLink): PeerLinkListener {
    return this.#core.accept(link)
  }

  /** Closes all channels and accepts no more. Call it before stopping the replica. */
  stop(): void {
    this.#core.stop()
  }
}

class EndpointCore implements GroupMode, ChannelHost {
  readonly group: GroupId
  readonly isRoot: boolean
  readonly replica: ServerReplica
  readonly queries: AnyQueries
  queuedBytesTotalMax: number
  served: ServedGroup | undefined
  readonly #parts: GroupEndpointParts
  readonly #clock: Clock
  readonly #finder: UnitFinder
  readonly #writes = new WriteCounts()
  readonly #channels = new Set<ServedChannel>()
  readonly #tokenPrefix: string
  #tokenCount = 0
  #postponed: (() => void)[] = []
  #positionTimer: Appointment | undefined
  #tickTimer: Appointment | undefined
  #isTurnEnding = false
  #isStopped = false

  constructor(endpoint: GroupEndpointParts) {
    const { group, parts } = endpoint
    const { options, driver } = parts
    this.#parts = endpoint
    this.group = group
    this.isRoot = group === rootGroup
    this.#finder = new UnitFinder(endpoint.patterns)
    this.queuedBytesTotalMax = options.queuedBytesTotalMax
    this.#clock = {
      get nowMs() {
        return driver.monotonicMs
      },
      after: (delayMs, run) => driver.after(delayMs, run),
    }
    this.#tokenPrefix = `${options.serverId}.${driver.wallMs.toString(36)}.`
    this.replica = new ServerReplica({ ...parts, options: { ...options, group: this } })
    this.queries = memberQueries({
      serverId: options.serverId,
      isRoot: this.isRoot,
      replica: this.replica,
      service: () => (this.served?.isHeld === false ? this.served.service : undefined),
      membership: () => parts.ensemble?.peers.memberships.committed,
      writeCount: () => this.#writes.total,
      health: endpoint.health,
    })
  }

  accept(link: PeerLink): PeerLinkListener {
    const channel = new ServedChannel(this, link)
    this.#channels.add(channel)
    if (this.#isStopped) channel.close()
    else this.#scheduleTick()
    return channel
  }

  stop(): void {
    this.#isStopped = true
    this.serviceEnded()
    for (const channel of this.#channels) channel.close()
    this.#positionTimer?.cancel()
    this.#tickTimer?.cancel()
  }

  // Calls from the replica.

  leadingStarted(leader: GroupLeader): LeaderRules {
    const { group, patterns } = this.#parts
    return new GroupRules({ group, patterns, leader })
  }

  serviceStarted(service: GroupService): void {
    if (this.#isStopped) return
    const { patterns, parts, journalLimits = journalDefaults } = this.#parts
    this.served = new ServedGroup({
      isRoot: this.isRoot,
      patterns,
      replica: this.replica,
      service,
      options: parts.options,
      clock: this.#clock,
      writes: this.#writes,
      journalLimits,
      newToken: () => this.#tokenPrefix + (++this.#tokenCount).toString(36),
      later: (run) => this.later(run),
      laneOverflowed: ({ remoteAddress, remotePort }) =>
        parts.driver.report({
          level: 'warn',
          code: 'PEER_DOES_NOT_READ',
          message: 'Too many large replies are waiting for one gateway. Closing the connection.',
          fields: { group: this.group, remote: `${remoteAddress}:${remotePort}` },
        }),
    })
    this.served.termStarted()
    this.#scheduleTick()
  }

  serviceHeld(contactMs: number): void {
    const { served } = this
    if (served === undefined) return
    served.service.flush()
    for (const channel of this.#channels) channel.hold()
    served.termEnded()
    // A replica that has been removed from its group would wait for a leader in vain.
    const { ensemble, options } = this.#parts.parts
    if (ensemble?.peers.memberships.committed.memberById.has(options.serverId) === false)
      for (const channel of this.#channels) channel.abandon()
    this.#parts.held?.(contactMs)
  }

  serviceResumed(): void {
    const { served } = this
    if (served === undefined) return
    served.termStarted()
    for (const lane of served.lanes.all()) lane.flush()
    // Input can end the term again.
    this.later(() => this.#channels.forEach((channel) => served.isHeld || channel.resume()))
  }

  serviceEnded(): void {
    const { served } = this
    if (served === undefined) return
    served.service.flush()
    for (const channel of this.#channels) {
      channel.hold()
      channel.abandon()
    }
    this.served = undefined
    served.close()
  }

  applied(): void {
    if (this.served === undefined) return
    this.served.applied()
    this.#positionTimer ??= this.#clock.after(positionDelayMs, () => {
      this.#positionTimer = undefined
      for (const channel of this.#channels) channel.sendPosition()
    })
  }

  /** The end of a session also deletes ephemerals from copies that are arriving or have left. */
  isRecorded(tree: Tree, bytes: Uint8Array, start: number, end: number): boolean {
    return servesUnit(tree, this.#finder.unitOf(bytes, start, end), this.isRoot)
  }

  markerOf(tree: Tree, changes: readonly ControlChange[]): string | undefined {
    const marker = markerOf(tree, changes, this.isRoot)
    return marker && JSON.stringify(marker)
  }

  turnEnding(): void {
    this.#isTurnEnding = true
    const postponed = this.#postponed
    if (postponed.length === 0) return
    this.#postponed = []
    for (const run of postponed) run()
  }

  turnEnded(): void {
    this.served?.handovers.turnEnded()
    this.served?.service.flush()
    for (const channel of this.#channels) channel.flush()
    this.#isTurnEnding = false
  }

  // Calls from channels and lanes.

  later(run: () => void): void {
    this.#postponed.push(run)
    this.replica.requestTurnEnd()
  }

  outputAppeared(): void {
    if (!this.#isTurnEnding) this.replica.requestTurnEnd()
  }

  channelEnded(channel: ServedChannel): void {
    this.#channels.delete(channel)
  }

  channelFailed(link: PeerLink, problem: string): void {
    this.#parts.parts.driver.report({
      level: 'warn',
      code: 'PARTITION_CHANNEL_FAILED',
      message: `Closing a channel of group ${this.group}: ${problem}.`,
      fields: { group: this.group, remote: link.remoteAddress },
    })
  }

  #scheduleTick(): void {
    this.#tickTimer ??= this.#clock.after(tickMs, () => {
      this.#tickTimer = undefined
      this.queuedBytesTotalMax =
        this.#parts.parts.options.memory?.outputBytes ?? this.queuedBytesTotalMax
      this.served?.expire()
      for (const channel of this.#channels) channel.ticked(tickMs)
      if (this.served !== undefined || this.#channels.size > 0) this.#scheduleTick()
    })
  }
}
