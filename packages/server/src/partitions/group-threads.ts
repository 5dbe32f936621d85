/** Runs each of this server's data groups in a directory of its own, and on a thread of its own if there are cores for it. */
import { availableParallelism } from 'node:os'
import type { ServerConfig } from '@quorate/config/server-config'
import type { LiveConfig } from '@quorate/config/reload/live-config'
import type {
  LocalReplica,
  LocalReplicas,
  ReplicaStart,
} from '@quorate/partition/hosting/local-replicas'
import type { GroupId } from '@quorate/partition/model/records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { describeDiskError } from '../disk/disk-full.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { thisMachine } from '../machine.ts'
import { GroupDirectories } from '../storage/group-directories.ts'
import type { GroupSetup } from './group-messages.ts'
import { GroupThread } from './group-thread.ts'
import type { GroupHost, HostedGroup } from './hosted-group.ts'
import { MainThreadGroup } from './main-thread-group.ts'

/** The hop between threads costs more than a second core adds, because that core also runs the kernel, the fsyncs and the collector. */
const threadedCoreCountMin = 3

export interface GroupThreadsOptions extends GroupHost {
  readonly config: ServerConfig
  readonly memorySlots: Uint32Array
  readonly spaceSums: BigInt64Array
  readonly patterns: readonly string[]
  readonly ensemble: GroupSetup['ensemble']
}

export class GroupThreads implements LocalReplicas {
  readonly directories: GroupDirectories
  readonly #options: GroupThreadsOptions
  readonly #isThreaded: boolean
  readonly #loading = new Set<Promise<void>>()
  readonly #replicaByGroup = new Map<GroupId, HostedGroup>()

  constructor(options: GroupThreadsOptions) {
    const { machine, config } = options
    const disk = machine.openDisk({ chooseSyncMode: () => 'threaded' })
    this.#options = options
    // Only the real machine can be used from another thread.
    this.#isThreaded =
      machine === thisMachine &&
      (config.partitions?.hasThreads ?? availableParallelism() >= threadedCoreCountMin)
    this.directories = new GroupDirectories(disk, config, machine.directoryTree)
  }

  /** Resolves when the groups that have been started have loaded their data or failed. */
  async loaded(): Promise<void> {
    await Promise.all(this.#loading)
  }

  stored(): readonly GroupId[] {
    return this.directories.stored()
  }

  layoutIdOf(group: GroupId): number {
    return this.directories.layoutIdOf(group)
  }

  start(start: ReplicaStart): LocalReplica {
    const { config, patterns, ensemble, audit, memorySlots, spaceSums } = this.#options
    const { group, layoutId, firstMembership } = start
    const Group = this.#isThreaded ? GroupThread : MainThreadGroup
    const replica = new Group(this.#options, start, {
      group,
      layoutId,
      patterns,
      config: { ...withoutPorts(config), ...this.directories.of(group) },
      ensemble,
      firstMembership: firstMembership?.text,
      memorySlots,
      spaceSums,
      isAudited: audit !== undefined,
      traceRatio: this.#options.tracer?.ratio,
    })
    const { loaded } = replica
    this.#replicaByGroup.set(group, replica)
    this.#loading.add(loaded)
    void loaded.then(() => this.#loading.delete(loaded))
    return replica
  }

  /** A group that starts later copies the server's configuration, which has changed too. */
  reload(live: LiveConfig): void {
    for (const replica of this.#replicaByGroup.values()) if (!replica.isEnded) replica.reload(live)
  }

  isDiverged(group: GroupId): boolean {
    return this.#options.figures.isDiverged(group)
  }

  archived(zxidOf: (group: GroupId) => Zxid): void {
    for (const [group, replica] of this.#replicaByGroup) replica.archived(zxidOf(group))
  }

  delete(group: GroupId, done: () => void): void {
    this.#replicaByGroup.delete(group)
    void this.#delete(group, done)
  }

  async #delete(group: GroupId, done: () => void): Promise<void> {
    try {
      await this.directories.delete(group)
    } catch (cause) {
      const message = `Cannot delete the replica of group ${group}: ${describeDiskError(cause)}. Fix the disk error and start the server again.`
      this.#options.failed(
        new ServerError('DATA_DIRECTORY_UNUSABLE', ExitCode.dataDirectory, message, { cause }),
      )
    }
    done()
  }
}

/** Removes the port and login settings, which a group does not need. Some hold credentials or objects that cannot cross threads. */
function withoutPorts(config: ServerConfig): ServerConfig {
  const { clientTls: _, admin: _1, metricsPort: _2, join: _3, jaas: _4, ...rest } = config
  return { ...rest, ensemble: undefined }
}
