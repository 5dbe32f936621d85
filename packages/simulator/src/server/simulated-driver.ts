/**
 * The driver of a replica in the simulated world. It passes events to the replica one at a time, and shows the checkers every
 * transaction that is logged or applied. `SimulatedMemberDriver` adds peers.
 *
 * 1. A timer runs after the input that has arrived, so that a pause of the process is not mistaken for a failure of others.
 * 2. No event of an earlier process reaches the replica: the host drops them.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type {
  LedgerObserver,
  ServerDriver,
  TermObserver,
} from '@quorate/replica/composition/server-driver'
import { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { ReplicaReport } from '@quorate/replica/driver-port'
import type { ChangeJournal } from '@quorate/replica/change-journal/change-journal'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import { SimulatedDirectory } from '../directory/simulated-directory.ts'
import { dataDirectory, type SimulatedDisk } from '../disk/simulated-disk.ts'
import type { Host } from '../host.ts'
import type { Endpoint } from '../network/endpoint.ts'
import { lend } from '../network/lend.ts'
import type { Network } from '../network/network.ts'
import { usPerMs, type World } from '../world.ts'
import { SimulatedClientLink } from './client-link.ts'
import type { KnownTxns } from './known-txns.ts'
import { RetentionReporter } from './retention-reporter.ts'
import {
  SimulatedSnapshots,
  type SnapshotListener,
  type SnapshotSettings,
} from './simulated-snapshots.ts'
import type { StreamSettings } from './stream-settings.ts'

export type LoadCause = Parameters<LedgerObserver['loaded']>[1]

/** The part of a replica that this driver uses. */
export type DrivenReplica = Pick<
  ServerReplica,
  | 'tree'
  | 'start'
  | 'clientConnected'
  | 'serveInput'
  | 'drained'
  | 'disconnected'
  | 'turnEnded'
  | 'ticked'
>

/** Receives the events of a server process. */
export interface ProcessListener extends SnapshotListener {
  /** The replica has logged an event with this code. */
  reported(code: string): void
  failed(error: Error): void
}

export interface SimulatedDriverParts {
  readonly world: World
  readonly network: Network
  readonly host: Host
  readonly disk: SimulatedDisk
  /** By default, the driver has its own, which purges promptly. */
  readonly directory?: SimulatedDirectory
  readonly knownTxns: KnownTxns
  readonly tickTimeMs: number
  readonly settings: SnapshotSettings & { readonly streams: StreamSettings }
  readonly listener: ProcessListener
}

/** The checkers are sent the tree's digest once per this many transactions. */
const digestInterval = 8

export class SimulatedDriver implements ServerDriver, LedgerObserver {
  readonly ledgerObserver: LedgerObserver = this
  readonly termObserver: TermObserver | undefined = undefined
  readonly alignedDelayMs: undefined = undefined
  readonly isShortOfSpace = false
  readonly logRoomBytes: number
  readonly ignoresReplay = false
  protected readonly retention: RetentionReporter
  readonly #parts: SimulatedDriverParts
  readonly #directory: SimulatedDirectory
  readonly #snapshots: SimulatedSnapshots
  readonly #endTurn = (): void => {
    this.#isEndingTurn = true
    this.#replica.turnEnded()
    this.#isEndingTurn = false
    this.retention.review(this.#servedJournal)
  }
  /** The time until the next event-loop iteration ends, if one leaves work to it. With 0, no input arrives in between. */
  readonly #nextTurnUs: number
  #isEndingTurn = false
  #replica!: DrivenReplica
  #loggedZxid: Zxid = 0

  constructor(parts: SimulatedDriverParts) {
    const { world, host } = parts
    const random = world.random.fork(`iterations of ${host.name} ${host.life}`)
    const mayBeSlow = world.variesServers === true && world.hasFastIterations !== true
    this.#nextTurnUs = mayBeSlow ? random.pick([0, 2_000, 5_000, 10_000]) : 0
    this.logRoomBytes = world.variesServers === true && random.chance(0.1) ? 20_000 : Infinity
    this.#parts = parts
    this.retention = new RetentionReporter({ ...parts, streams: parts.settings.streams })
    this.#directory = parts.directory ?? new SimulatedDirectory(parts)
    this.#snapshots = new SimulatedSnapshots({
      ...parts,
      directory: versionDirectory(dataDirectory),
      saved: (path) => this.#directory.saved(path),
    })
  }

  get monotonicMs(): number {
    return this.#parts.host.monotonicMs
  }

  get wallMs(): number {
    return this.#parts.host.wallMs
  }

  /** The last transaction that this process appended to the log. */
  get loggedZxid(): Zxid {
    return this.#loggedZxid
  }

  /** Undefined if a test has substituted its own. */
  get serverReplica(): ServerReplica | undefined {
    return this.#replica instanceof ServerReplica ? this.#replica : undefined
  }

  get lastSnapshot(): SimulatedSnapshots['last'] {
    return this.#snapshots.last
  }

  protected get tree(): Tree {
    return this.#replica.tree
  }

  protected get journal(): ChangeJournal | undefined {
    return this.#replica instanceof ServerReplica ? this.#replica.changeJournal : undefined
  }

  get #servedJournal(): ChangeJournal | undefined {
    const replica = this.#replica
    return replica instanceof ServerReplica && replica.isServing ? replica.changeJournal : undefined
  }

  /** Starts a replica that was created with this driver. */
  run(replica: DrivenReplica, recovered: () => void): void {
    this.#replica = replica
    replica.start(() => {
      if (replica instanceof ServerReplica && replica.upkeep !== undefined)
        this.#directory.start(replica, this.#parts.host)
      recovered()
    })
  }

  /** Opens the client port and starts the ticks. */
  listen(): void {
    this.acceptClients()
    this.startTicks()
  }

  startTicks(): void {
    this.#scheduleTick()
  }

  acceptClients(): void {
    const { network, host } = this.#parts
    network.listen(host.process, (endpoint) => this.#acceptClient(endpoint), 'client')
  }

  after(delayMs: number, run: () => void): Appointment {
    return new Timer(this.#parts.host, delayMs, run)
  }

  yieldToInput(run: () => void): void {
    this.after(0, run)
  }

  runSyncCompletion(run: () => void): void {
    run()
  }

  requestTurnEnd(): void {
    const { host, world } = this.#parts
    const what = 'ends its event-loop iteration'
    if (this.#isEndingTurn && this.#nextTurnUs > 0 && world.isSettling?.() !== true)
      host.after(this.#nextTurnUs, 'input', what, this.#endTurn)
    else host.atEventEnd(what, this.#endTurn)
  }

  writeSnapshot(image: SnapshotImage, ended: () => void): void {
    this.#snapshots.write(image, ended)
  }

  abortSnapshot(): void {
    this.#snapshots.abort()
  }

  report({ code, message }: ReplicaReport): void {
    const { listener, host, world } = this.#parts
    listener.reported(code)
    host.note('%: %', code, message)
    if (code === 'CHANGES_DISK_FAILED')
      world.observe({ type: 'ledgerUnwritable', server: host.name })
    if (code === 'CHANGES_DROPPED') this.retention.review(this.#servedJournal)
  }

  failed(error: Error): void {
    this.#parts.listener.failed(error)
  }

  appended(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    const { host, world, knownTxns } = this.#parts
    this.#loggedZxid = zxid
    const { txn } = knownTxns.get(zxid, bytes, start, end)
    host.note('logs %, type %', zxid, txn.header.type)
    world.observe({ type: 'proposed', server: host.name, zxid, txn })
  }

  applied(zxid: Zxid, bytes: Uint8Array, start: number, end: number, isReplay: boolean): void {
    const { host, world, knownTxns } = this.#parts
    const known = knownTxns.get(zxid, bytes, start, end)
    host.note(isReplay ? 'has replayed %' : 'has applied %', zxid)
    world.observe({ type: 'applied', server: host.name, isReplay, zxid, ...known })
    this.retention.review(this.#servedJournal)
    if (isReplay || zxid % digestInterval !== 0) return
    const { high, low } = this.#replica.tree.digest
    world.observe({ type: 'digest', server: host.name, zxid, digest: `${high}:${low}` })
  }

  synced(zxid: Zxid): void {
    const { host, world } = this.#parts
    world.observe({ type: 'synced', server: host.name, zxid })
  }

  /** The checkers see only the completion of these steps. */
  replaying(): void {}

  applying(): void {}

  syncing(): void {}

  tailTruncated(_zxid: Zxid): void {}

  loaded(_tree: Tree, _cause: LoadCause): void {}

  #acceptClient(endpoint: Endpoint): void {
    const replica = this.#replica
    const connection = replica.clientConnected(new SimulatedClientLink(endpoint))
    if (connection === undefined) return endpoint.close()
    this.retention.review(this.#servedJournal)
    endpoint.handler = {
      received: (bytes) =>
        lend(bytes, (lent) => replica.serveInput(connection, lent, 0, lent.length)),
      drained: () => replica.drained(connection),
      closed: () => replica.disconnected(connection),
    }
  }

  protected ticked(): void {
    this.#replica.ticked()
    this.retention.review(this.#servedJournal)
    this.retention.countReads(this.journal)
    this.#directory.poll()
  }

  #scheduleTick(): void {
    const { host, world, tickTimeMs } = this.#parts
    host.after((tickTimeMs / 2) * usPerMs, 'timer', 'ticks', () => {
      this.#scheduleTick()
      const delayed = host.afterInput('ticks', () => this.ticked())
      if (delayed === undefined) world.observe({ type: 'ticked', server: host.name })
    })
  }
}

/** A timer that fires only after pending input has been handled. */
class Timer implements Appointment {
  #next: Appointment | undefined

  constructor(host: Host, delayMs: number, run: () => void) {
    this.#next = host.after(delayMs * usPerMs, 'timer', 'has a timer due', () => {
      this.#next = host.afterInput('runs its timer', run)
    })
  }

  cancel(): void {
    this.#next?.cancel()
  }
}
