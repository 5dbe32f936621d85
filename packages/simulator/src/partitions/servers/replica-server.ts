/** An ensemble member that is one group's replica in a partitioned process. Each start gives it a thread of its own. */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { GroupReplica } from '@quorate/partition/hosting/group-replica'
import type { LocalReplica, ReplicaStart } from '@quorate/partition/hosting/local-replicas'
import type { GroupId } from '@quorate/partition/model/records'
import type { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import type { PeerDriver } from '@quorate/replica/composition/server-driver'
import type { ServerReplica, ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import { asMember, replicaPartsOf } from '../../server/ensemble-member-factory.ts'
import type { EnsembleMemberOptions } from '../../server/ensemble-member-options.ts'
import { type EnsembleOperator, EnsembleServer } from '../../server/ensemble-server.ts'
import type { MachineParts } from '../../server/machine.ts'
import type { Member, SimulatedMemberDriver } from '../../server/simulated-member-driver.ts'
import { ThreadHost } from './thread-host.ts'

export interface ReplicaServerParts extends MachineParts {
  readonly operator: EnsembleOperator
  readonly group: GroupId
  readonly isStandalone: boolean
}

export abstract class ReplicaServer extends EnsembleServer {
  /** What the latest replica was built from. */
  replicaParts!: ServerReplicaParts
  protected override readonly canRunDiskless: boolean = false
  protected thread!: ThreadHost
  readonly #parts: ReplicaServerParts
  #replica: ServerReplica | undefined

  constructor(serverId: number, parts: ReplicaServerParts) {
    super(serverId, parts)
    this.#parts = parts
  }

  protected abstract createReplica(parts: ServerReplicaParts): ServerReplica

  protected abstract dial(driver: SimulatedMemberDriver): PeerDriver['dial']

  /** Undefined for the root group, whose node opens these links with `dial`. */
  protected dialChanges(): PeerDriver['dialChanges'] {
    return undefined
  }

  /** Takes a connection to the quorum port. */
  protected acceptLearner(link: PeerLink): PeerLinkListener {
    return this.#replica!.accept('quorum', link)
  }

  protected override memberHost(): ThreadHost {
    return (this.thread = new ThreadHost(this.host, this.world.scheduler, this.#parts.group))
  }

  protected override createMember(
    driver: SimulatedMemberDriver,
    options: EnsembleMemberOptions,
  ): Member {
    const { thread } = this
    const { memberships, membershipWrites } = driver
    const dial = this.dial(driver)
    const peers: PeerDriver = {
      memberships,
      membershipWrites,
      // A promise of a process that has ended may still run its continuation.
      dial: (...target) => (thread.isRunning ? dial(...target) : { cancel() {} }),
      dialChanges: this.dialChanges(),
    }
    Object.assign(driver, {
      yieldToInput: (run: () => void) => thread.defer(run),
      failed: (error: Error) => {
        if (thread.isRunning) this.failed(error)
      },
    })
    const parts = replicaPartsOf(driver, { ...options, isReadOnlyModeEnabled: false }, peers)
    this.replicaParts = this.#parts.isStandalone ? { ...parts, ensemble: undefined } : parts
    this.#replica = this.createReplica(this.replicaParts)
    return Object.assign(asMember(this.#replica), {
      learnerConnected: (link: PeerLink) => this.acceptLearner(link),
    })
  }
}

/** A server's replica of a data group. Its parent, which runs the root group, starts it when the server hosts the group. */
export class DataGroupServer extends ReplicaServer {
  /** The layout of the stored replica. Undefined if the server does not store the group. */
  layoutId: number | undefined
  readonly #parent: EnsembleServer
  readonly #patterns: UnitPatterns
  #start!: ReplicaStart
  #hosted!: GroupReplica

  constructor(
    serverId: number,
    parts: ReplicaServerParts & {
      readonly parent: EnsembleServer
      readonly patterns: UnitPatterns
    },
  ) {
    super(serverId, parts)
    this.#parent = parts.parent
    this.#patterns = parts.patterns
  }

  /** Once a group has had a leader, an empty replica cannot vote under any engine. */
  override get mayVote(): boolean {
    return super.mayVote && this.durableZxid > 0
  }

  startReplica(start: ReplicaStart): LocalReplica {
    this.#start = start
    this.directory.group = start.group
    this.layoutId = start.layoutId
    this.start()
    const hosted = this.#hosted
    return {
      accept: (kind, link) => hosted.accept(kind, link),
      stop: (done) => {
        const stopped = (): void => {
          this.end(false)
          done()
        }
        hosted.closeChannels()
        hosted.replica.stop(() => {
          this.host.after(0, 'input', 'has stopped group %', stopped, start.group)
        })
      },
    }
  }

  override wipe(): void {
    super.wipe()
    this.layoutId = undefined
  }

  /** A failure in any group stops the whole server. */
  override failed(error: Error): void {
    super.failed(error)
    this.#parent.end(false)
    // This replica has ended before the process, so its disk still has the operations that were in flight.
    this.disk.endProcess()
  }

  protected override get wholeServer(): EnsembleServer {
    return this.#parent
  }

  protected override makeRoom(): void {
    this.#parent.endForSpace()
  }

  protected override boot(): void {
    this.startMember(this.#start.firstMembership?.text ?? '', () => {})
  }

  protected override createReplica(parts: ServerReplicaParts): ServerReplica {
    this.#hosted = new GroupReplica({ group: this.#start.group, patterns: this.#patterns, parts })
    return this.#hosted.replica
  }

  protected override dial(): PeerDriver['dial'] {
    const { dial } = this.#start
    return (port, serverId, listener) =>
      dial(port === 'election' ? port : 'quorum', serverId, listener)
  }

  protected override dialChanges(): PeerDriver['dialChanges'] {
    const { dial } = this.#start
    return (serverId, listener) => dial('changes', serverId, listener)
  }

  protected override serve(driver: SimulatedMemberDriver): void {
    driver.startTicks()
  }

  /** Disk operations are dropped only if the whole process has ended. */
  protected override kill(losesPower: boolean): void {
    this.thread.stop()
    if (!this.#parent.isDown) return
    if (losesPower) this.disk.losePower()
    else this.disk.endProcess()
  }

  protected override startLater(): void {}
}
