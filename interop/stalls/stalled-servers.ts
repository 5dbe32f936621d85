/** The servers of one mode. Their logs are on a healthy disk, and each kind of file call under their `dataDir` can be stalled. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ZooKeeper } from '@quorate/client'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { adminSettings } from '../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { JoinedCluster, promptAutopilot } from '../../harness/joined-cluster.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import {
  openHistory,
  type ServerOptions,
  ServerProcess,
  withDefaults,
} from '../../harness/server-process.ts'
import { slowDiskWrapper } from '../../harness/slow-disk.ts'
import { type MirrorMode, mirrorMode } from '../changes/mirror-mode.ts'
import { hasSpreadLeaders } from '../partitions/partitioned-ensemble.ts'

export interface StallMode {
  readonly shape: 'standalone' | 'ensemble' | 'partitioned' | 'joined'
  /** As for `INTEROP_MIRROR`. */
  readonly features: string
  readonly configuration?: readonly string[]
  /** Default: all of `dataDir`. */
  readonly stalledFolder?: string
}

/** The timeouts are shorter than a stall, and long enough for a loaded machine. The journal is larger than its cache. */
const settings = [
  'tickTime=1000',
  'syncLimit=8',
  'quorate.silentLeaderLimit=8',
  'snapshotSizeFactor=1000',
  'autopurge.snapRetainCount=8',
  'quorate.history.maxSizeMb=6',
  'quorate.backup.interval=60s',
  'admin.rateLimiterIntervalInMS=0',
  ...Object.entries(adminSettings).map((setting) => setting.join('=')),
]

export class StalledServers implements AsyncDisposable {
  /** They include the leader, and a member of every quorum. */
  stalled: readonly ServerProcess[] = []
  /** A follower with a healthy disk, which may be restarted. */
  spare: ServerProcess | undefined
  readonly #mode: StallMode
  readonly #features: MirrorMode
  readonly #directory = scratchDirectory('stalls')
  readonly #resources = new AsyncDisposableStack()

  constructor(mode: StallMode) {
    this.#mode = mode
    this.#features = mirrorMode(mode.features)
  }

  get hasKeeperApi(): boolean {
    return this.#mode.shape === 'standalone'
  }

  async start(): Promise<void> {
    const { shape, stalledFolder = '', configuration = [] } = this.#mode
    const directory = this.#directory
    const paths = `${directory}/server${shape === 'ensemble' ? '[23]' : '?'}/data${stalledFolder}*`
    const options: ServerOptions = {
      directory: shape === 'standalone' ? join(directory, 'server1') : directory,
      hasLogDirectory: true,
      configuration: withDefaults(this.#features.configuration, [
        ...withDefaults(settings, configuration),
        openHistory,
        `quorate.keeperApi=${this.hasKeeperApi}`,
        `quorate.backup.dir=${scratchDirectory('backups')}`,
      ]),
      wrapper: await slowDiskWrapper({ stalls: { directory, paths } }),
      // An embedded server has no more than Node's default.
      environment: { UV_THREADPOOL_SIZE: '4' },
    }
    if (shape === 'joined') return this.#join(options)
    if (shape === 'partitioned') return this.#partition(options)
    if (shape === 'standalone')
      this.stalled = [this.#resources.use(await ServerProcess.start(quorate, options))]
    else
      [this.spare, ...this.stalled] = this.#resources.use(
        await Ensemble.start({ ...threeServers, ...options }),
      ).members
  }

  connect({ address }: ServerProcess): ZooKeeper {
    return this.#resources.use(
      new ZooKeeper(address, { ...this.#features.clientOptions, timeout: 12_000 }),
    )
  }

  stall(kind: string): Disposable {
    const marker = join(this.#directory, kind)
    writeFileSync(marker, '')
    return { [Symbol.dispose]: () => rmSync(marker) }
  }

  /** A value that changes with every election. */
  async elections(): Promise<unknown> {
    const metrics = await Promise.all(this.stalled.map(({ port }) => serverMetrics(port)))
    return {
      counts: metrics.map((each) => BigInt(each.get('looking_count')!)),
      // The groups of a partitioned server report here too.
      terms: this.stalled.map((server) => server.log().match(/.*"TERM_STARTED".*/g)),
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync()
  }

  async #join(options: ServerOptions): Promise<void> {
    const configuration = [...options.configuration!, ...promptAutopilot]
    const cluster = this.#resources.use(new JoinedCluster({ ...options, configuration }))
    for (let count = 0; count < 3; count++) await (await cluster.add()).awaitServing()
    this.stalled = cluster.members
    await cluster.awaitVoters()
  }

  async #partition(options: ServerOptions): Promise<void> {
    const ensemble = this.#resources.use(await Ensemble.create({ ...threeServers, ...options }))
    for (const member of ensemble.members)
      member.configure('quorate.partitions.threads', String(member.id === 1))
    await ensemble.startInOrder([1, 2, 3])
    this.stalled = ensemble.members
    await using operator = new PartitionOperator(ensemble.connectString)
    await operator.untilSettled(hasSpreadLeaders)
  }
}
