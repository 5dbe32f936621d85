/** The replica of `quorate shadow`: a server's log, snapshots and tree behind one outgoing connection. It listens on no port. */
import { randomInt } from 'node:crypto'
import type { ProofGate } from '@quorate/cluster/peer-proof/proof-gate'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { ServerConfig } from '@quorate/config/server-config'
import { engineDefaults } from '@quorate/consensus/engine/engine-options'
import type { Dialling, DialListener } from '@quorate/consensus/engine/peer-link'
import type { Member } from '@quorate/consensus/quorum/member'
import { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
import { ZabShadow } from '@quorate/consensus/zab/zab-shadow'
import { StepQueue } from '@quorate/log/disk/steps'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { LedgerObserver } from '@quorate/replica/composition/server-driver'
import type { EnsembleParts } from '@quorate/replica/member/ensemble-deployment'
import { LargeNodes } from '@quorate/replica/monitoring/large-nodes'
import type { PeerAuthentication } from '@quorate/security/peer-sasl/peer-authentication'
import type { Tree } from '@quorate/tree/tree'
import { monotonicMs, Ticker } from './event-loop/timers.ts'
import type { shadowGates } from './join/proof-credentials.ts'
import { replicaOptionsOf, tickerIntervalMs, type TreeNotices } from './lifecycle/server-options.ts'
import { openPeerSecurity, type ServerSecurity } from './lifecycle/server-security.ts'
import type { LogSink } from './logging/server-log.ts'
import { ServerReports } from './logging/server-reports.ts'
import { thisMachine as machine } from './machine.ts'
import { withinBudget } from './memory/memory-budget.ts'
import { ServerMeters } from './monitoring/server-meters.ts'
import { PeerDial } from './network/peer-ports/peer-dial.ts'
import { PeerSockets } from './network/peer-ports/peer-sockets.ts'
import { ReplicaDriver } from './replica-driver.ts'
import { ReplicaFiles } from './storage/replica-files.ts'

export interface ShadowReplicaOptions {
  /** Its directories are empty, and the caller has locked them. */
  readonly config: ServerConfig & { readonly ensemble: EnsembleConfig }
  readonly log: LogSink
  /** Given if the leader may require a proof on its peer ports, which Apache ZooKeeper never does. */
  readonly proof?: { readonly secretFile: string | undefined } | undefined
  readonly observer: Pick<LedgerObserver, 'applied' | 'loaded'>
  /** Called before `observer.applied` for the same transaction. */
  readonly digestMismatched: TreeNotices['digestMismatched']
}

/** The transactions that may wait for the disk before the shadow leaves. */
const unwrittenBytesMax = 64 * 1_048_576

export class ShadowReplica {
  /** Far above the IDs that members use, and different for each shadow. */
  readonly serverId: number = randomInt(2 ** 40, 2 ** 48)
  /** Logs NODE_NEAR_LIMIT for the nodes that the caller passes. The replica itself does so for those that are written. */
  readonly largeNodes: LargeNodes
  /** Set when the replica cannot continue. */
  failure: Error | undefined
  /** Set when a leader has refused the join secret, or its absence. */
  isSecretRefused?: boolean
  readonly #gate: ProofGate | undefined
  readonly #config: ShadowReplicaOptions['config']
  readonly #security: ServerSecurity
  readonly #memberships: { committed: Membership; lastSeen: Membership }
  readonly #sockets: PeerSockets
  readonly #authentication: PeerAuthentication | undefined
  readonly #files: ReplicaFiles
  readonly #driver: ReplicaDriver
  #ticker: Ticker | undefined
  #engine: ZabShadow | undefined

  /** @throws ServerError SECURITY_UNUSABLE, STORAGE_UNAVAILABLE */
  static async start(options: ShadowReplicaOptions): Promise<ShadowReplica> {
    const { config, log, proof } = options
    const newGate =
      proof &&
      (await import('./join/proof-credentials.ts')).shadowGates(config.ensemble, proof.secretFile)
    const security = await openPeerSecurity(config, log)
    try {
      return new ShadowReplica(options, security, newGate)
    } catch (error) {
      security.close()
      throw error
    }
  }

  private constructor(
    options: ShadowReplicaOptions,
    security: ServerSecurity,
    newGate: ReturnType<typeof shadowGates> | undefined,
  ) {
    const { config, log, observer, digestMismatched } = options
    const { found } = config.ensemble.membershipFiles
    this.#config = config
    this.#security = security
    this.#memberships = { committed: found, lastSeen: found }
    const upgrade = security.peerTls?.create(this.#memberships, log)
    this.#sockets = new PeerSockets({ keepAliveDelayMs: 10_000, upgrade })
    this.#authentication = security.peerSasl?.({
      hasElectionHello: true,
      memberHosts: () => [],
      timeoutMs: config.ensemble.connectTimeoutMs,
      enter: this.#enter,
      log,
    })
    const meters = new ServerMeters(monotonicMs())
    const reports = new ServerReports({ log, meters, config })
    const parts = { config: withinBudget(config, log), machine, log, meters, reports }
    const synced = (durationMs: number): void => reports.synced(durationMs)
    this.#files = new ReplicaFiles({ ...parts, chooseSyncMode: () => 'threaded', synced })
    const { storage, space } = this.#files
    this.#driver = new ReplicaDriver({
      ...this.#files.driverOptions(log),
      replica: (driver) => ({
        driver,
        options: { ...replicaOptionsOf(config), serverId: this.serverId },
        storage: { ...storage, treeOptions: { ...storage.treeOptions, digestMismatched } },
        ensemble: this.#ensembleParts(),
      }),
      ledgerObserver: {
        ...observer,
        ignoresReplay: true,
        replaying() {},
        appended() {},
        applying() {},
        syncing() {},
        synced() {},
        tailTruncated() {},
      },
      failed: (error) => {
        this.failure = error
        this.#sockets.destroyAll()
      },
    })
    this.#gate = newGate?.(this.serverId, {
      clock: this.#driver,
      timeoutMs: config.ensemble.connectTimeoutMs,
      log: { write() {} },
      proofFailed: (reason) => (this.isSecretRefused = reason === 'secret'),
    })
    this.largeNodes = new LargeNodes(config.juteMaxBuffer, this.#driver)
    this.#driver.replica.start(() => {
      space.start(this.#driver, { hasRealFiles: true })
      const ticked = (): void => this.#driver.ticked()
      this.#ticker = new Ticker({ intervalMs: tickerIntervalMs(config), ticked, stalled() {} })
    })
  }

  /** A `busy` replica has no leader, and waits for its disk. */
  get state(): 'busy' | 'idle' | 'synchronising' | 'following' {
    if (this.#engine?.isSettling !== false || this.failure !== undefined) return 'busy'
    if (this.#engine.state === 'looking') return 'idle'
    return this.#driver.isServing ? 'following' : 'synchronising'
  }

  get lastEnd(): ZabShadow['lastEnd'] {
    return this.#engine?.lastEnd
  }

  /** The last applied transaction. Like that of a leader, it is at least the start of the epoch. */
  get zxid(): Zxid {
    return Math.max(this.#driver.replica.lastZxid, makeZxid(this.#engine?.status().epoch ?? 0, 0))
  }

  /** Connects an idle replica to the leader. */
  follow(leader: Member): void {
    // A leader refuses a learner with a later version than its own.
    const membership = membershipOf({ members: [leader], version: 0 })
    this.#memberships.committed = this.#memberships.lastSeen = membership
    this.#enter(() => this.#engine!.observe(leader.id))
  }

  /** Closes the connection to the leader without waiting for the disk. */
  leave(): void {
    if (this.#engine?.state === 'observing') this.#enter(() => this.#engine!.stop(() => {}))
    this.#sockets.destroyAll()
  }

  /** @returns undefined unless the replica follows a leader, because its tree may then be fuzzy */
  read<Result>(reader: (tree: Tree) => Result): Result | undefined {
    if (this.state !== 'following') return undefined
    let result: Result | undefined
    this.#enter(() => {
      result = reader(this.#driver.replica.tree)
      this.#driver.replica.requestTurnEnd()
    })
    return result
  }

  async stop(): Promise<void> {
    this.#ticker?.stop()
    await this.#driver.stop()
    this.#files.snapshots.stop()
    await this.#sockets.closeAll()
    await this.#files.close(this.#driver.replica)
    this.#security.close()
  }

  /** A transaction that would crash a server ends the shadow with a report. */
  readonly #enter = (event: () => void): void => {
    try {
      this.#driver.enter(event)
    } catch (error) {
      this.#driver.failed(error as Error)
    }
  }

  #ensembleParts(): EnsembleParts {
    const { ensemble, tickTimeMs, juteMaxBuffer } = this.#config
    const learnerQueueBytesMax = Math.max(unwrittenBytesMax, 4 * juteMaxBuffer)
    const own = { serverId: this.serverId, tickTimeMs, learnerQueueBytesMax }
    return {
      consensus: 'zab',
      engine: { ...engineDefaults, ...ensemble.zab, ...own },
      createEngine: (_name, options, ports) => (this.#engine = new ZabShadow(options, ports)),
      isReadOnlyModeEnabled: false,
      peers: {
        memberships: Object.assign(this.#memberships, { setCommitted() {}, setLastSeen() {} }),
        membershipWrites: new StepQueue(),
        dial: (_port, serverId, listener) => this.#dial(serverId, listener),
      },
    }
  }

  #dial(serverId: number, listener: DialListener): Dialling {
    const addresses = this.#memberships.committed.memberById.get(serverId)!.quorumAddresses
    const connect = machine.connect.bind(machine, serverId)
    const timeoutMs = this.#config.ensemble.connectTimeoutMs
    const options = { addresses, connect, timeoutMs, sockets: this.#sockets, enter: this.#enter }
    const openSocket = (dialListener: DialListener): Dialling => new PeerDial(options, dialListener)
    const target = { serverId, port: 'quorum', host: addresses.at(-1)!.host } as const
    const open = (dialListener: DialListener): Dialling =>
      this.#gate?.dial(target, dialListener, openSocket) ?? openSocket(dialListener)
    return this.#authentication?.dial(target, listener, open) ?? open(listener)
  }
}
