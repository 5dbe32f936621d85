/**
 * A driver for the deprecated `Replica`, which lets a subclass intercept the log and the events of a standalone server. A simulation
 * uses it only if `createDriver` is replaced.
 */
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { decode } from '@quorate/protocol/jute/codec'
import { type Txn, txn as txnCodec } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ReplicaDriver } from '@quorate/replica/compat/driver-history'
import { Replica } from '@quorate/replica/compat/replica'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type { ReplicaReport } from '@quorate/replica/driver-port'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { SimulatedDisk } from '../disk/simulated-disk.ts'
import type { Host } from '../host.ts'
import type { Endpoint } from '../network/endpoint.ts'
import { lend } from '../network/lend.ts'
import { usPerMs, type World } from '../world.ts'
import { SimulatedClientLink } from './client-link.ts'
import { SimulatedSnapshots, standaloneSnapshotSettings } from './simulated-snapshots.ts'

export interface DriverParts {
  readonly world: World
  readonly host: Host
  readonly disk: SimulatedDisk
  /** The version-2 directory, which holds the log and the snapshots. */
  readonly directory: string
  readonly tree: Tree
  readonly options: ReplicaOptions
  readonly listener: DriverListener
}

/** Receives the events of the process. */
export interface DriverListener {
  snapshotStarted(): void
  snapshotEnded(): void
  /** The process cannot go on. */
  failed(error: Error): void
}

/** A transaction that is in the log but not yet applied. */
interface Appended {
  readonly zxid: Zxid
  readonly txn: Txn
  readonly bytes: Uint8Array
}

/** The default of `createDriver`. A simulation never calls it, and runs its own driver instead. */
export function createStandaloneDriver(parts: DriverParts): StandaloneDriver {
  return new StandaloneDriver(parts)
}

/** @deprecated A simulation runs standalone servers and members on one driver. Inject faults through `faults`. */
export class StandaloneDriver implements ReplicaDriver {
  readonly parts: DriverParts
  readonly log: TxnLog
  readonly replica: Replica
  readonly #appended: Appended[] = []
  readonly #snapshots: SimulatedSnapshots

  constructor(parts: DriverParts) {
    this.parts = parts
    const { disk, directory, options, host } = parts
    this.log = new TxnLog(disk, directory, {
      platform: options.platform,
      preallocateBytes: 8_192,
      fileSizeMax: 65_536,
    })
    this.#snapshots = new SimulatedSnapshots({ ...parts, settings: standaloneSnapshotSettings })
    this.replica = new Replica(options, this, parts.tree, host)
    this.#scheduleTick()
  }

  accept(endpoint: Endpoint): void {
    this.enter(() => {
      const connection = this.replica.connected(new SimulatedClientLink(endpoint))
      endpoint.handler = {
        received: (bytes) =>
          this.enter(() =>
            lend(bytes, (lent) => this.replica.received(connection, lent, 0, lent.length)),
          ),
        drained: () => this.enter(() => this.replica.drained(connection)),
        closed: () => this.#disconnected(connection),
      }
    })
  }

  append(zxid: Zxid, bytes: Uint8Array): void {
    const copy = bytes.slice()
    const txn = decode(txnCodec, copy)
    this.log.append(zxid, bytes)
    this.#appended.push({ zxid, txn, bytes: copy })
    this.parts.host.note(`proposes ${zxid}, type ${txn.header.type}`)
    this.parts.world.observe({ type: 'proposed', server: this.parts.host.name, zxid, txn })
  }

  sync(upTo: Zxid): void {
    this.log.sync((error) => {
      if (error === undefined) this.enter(() => this.replica.synced(upTo))
      else this.parts.listener.failed(error)
    })
  }

  requestTurnEnd(): void {
    this.parts.host.atEventEnd('ends its event-loop iteration', () =>
      this.enter(() => this.replica.turnEnded()),
    )
  }

  takeSnapshot(image: SnapshotImage): void {
    this.log.roll()
    this.#snapshots.write(image, () => this.enter(() => this.replica.snapshotEnded()))
  }

  report({ code, message }: ReplicaReport): void {
    this.parts.host.note(`${code}: ${message}`)
  }

  /** Runs an event of the replica at the current time, and reports the transactions that it applied. */
  protected enter(event: () => void): void {
    const { host, tree, world } = this.parts
    this.replica.advanceClock(host.monotonicMs, host.wallMs)
    event()
    while (this.#appended[0] !== undefined && this.#appended[0].zxid <= tree.lastZxid) {
      const applied = this.#appended.shift()!
      host.note(`has applied ${applied.zxid}`)
      world.observe({ type: 'applied', server: host.name, isReplay: false, ...applied })
    }
  }

  #disconnected(connection: ClientConnection): void {
    this.enter(() => this.replica.disconnected(connection))
  }

  #scheduleTick(): void {
    const { host, options } = this.parts
    host.after((options.tickTimeMs / 2) * usPerMs, 'timer', 'ticks', () => {
      this.#scheduleTick()
      this.tickDue()
    })
  }

  /** Runs the tick after any pending input. */
  protected tickDue(): void {
    this.parts.host.afterInput('ticks', () => this.enter(() => this.replica.ticked()))
  }
}
