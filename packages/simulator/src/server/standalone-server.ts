/** A machine whose process is a standalone server. */
import type { DiskStorage } from '@quorate/replica/composition/disk-storage'
import { ServerReplica } from '@quorate/replica/composition/server-replica'
import { replicaDefaults, type ReplicaOptions } from '@quorate/replica/replica-options'
import { superDigest } from '../client/super-user.ts'
import { cursorSigner } from './cursor-signer.ts'
import type { Tree } from '@quorate/tree/tree'
import { dataDirectory } from '../disk/simulated-disk.ts'
import { KnownTxns } from './known-txns.ts'
import { Machine } from './machine.ts'
import { drawTuning } from './server-tuning.ts'
import { type ProcessListener, SimulatedDriver } from './simulated-driver.ts'
import { standaloneSnapshotSettings } from './simulated-snapshots.ts'
import { drawStreamSettings } from './stream-settings.ts'

const serverOptions: Omit<ReplicaOptions, 'random'> = {
  ...replicaDefaults,
  tickTimeMs: 200,
  minSessionTimeoutMs: 400,
  maxSessionTimeoutMs: 10_000,
  snapCount: 150,
  enforceQuota: true,
  superDigest,
  cursorSigner,
  containerCheckIntervalMs: 500,
}

export class StandaloneServer extends Machine implements ProcessListener {
  readonly #knownTxns = new KnownTxns()
  readonly #streams = drawStreamSettings(this.world)

  reported(code: string): void {
    if (code === 'LOG_TAIL_CUT') this.world.faults.hit('disk.torn-write')
  }

  protected override boot(): void {
    const { world, network, host, disk } = this
    const streams = this.#streams
    const options = {
      ...serverOptions,
      ...drawTuning(world, host).replica,
      changeLimits: streams.limits,
      keeperApi: world.hasKeeperApi,
      random: () => this.random.next(),
    }
    const storage = { ...this.#storage(), ...this.directory.configure(options.snapCount) }
    const driver = new SimulatedDriver({
      world,
      network,
      host,
      disk,
      directory: this.directory,
      knownTxns: this.#knownTxns,
      tickTimeMs: options.tickTimeMs,
      settings: { ...standaloneSnapshotSettings, streams },
      listener: this,
    })
    this.driver = driver
    const store = this.storage.configure()
    const replica = new ServerReplica({ options, driver, storage: { ...storage, store } })
    driver.run(replica, () => {
      this.#announce(replica.tree)
      driver.listen()
    })
  }

  #storage(): DiskStorage {
    const { world, host, disk } = this
    return {
      disk,
      dataDirectory,
      logDirectory: disk.logDirectory,
      treeOptions: {
        extendedTypesEnabled: true,
        digestMismatched: ({ zxid }) =>
          world.observe({ type: 'digestMismatched', server: host.name, zxid }),
      },
      journal: this.#streams.journal,
      logOptions: { preallocateBytes: 8_192, fileSizeMax: 65_536 },
    }
  }

  #announce(tree: Tree): void {
    this.recovered()
    this.world.observe({ type: 'recovered', server: this.host.name, view: this.storage.view(tree) })
    this.host.note('serves from %', tree.lastZxid)
  }
}
