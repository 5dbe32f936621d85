/** The keys of the transaction log, of snapshots, and of their retention. */
import {
  choice,
  type ConfigKey,
  decimal,
  inertReason,
  integer,
  keysOf,
  milliseconds,
  onOff,
  optionalInteger,
  text,
} from './config-key.ts'

export const storageModes = ['memory', 'rocksdb'] as const
export type StorageMode = (typeof storageModes)[number]

const int32Max = 2_147_483_647
const hourMs = 3_600_000

export const storageKeys: readonly ConfigKey[] = keysOf('storage', [
  {
    name: 'quorate.storage',
    kind: choice(...storageModes),
    default: 'memory',
    doc: 'Where the tree is kept: all in memory, or in RocksDB with a cache. After a change, the next start converts the data directory. The members of an ensemble may use different values.',
  },
  {
    name: 'quorate.storage.cacheMb',
    kind: integer(1, 1_048_576, 'MiB'),
    default: '256',
    doc: "Memory budget of `rocksdb` storage. It covers cached znodes, unwritten changes and RocksDB's own memory.",
  },
  {
    name: 'quorate.history.maxAge',
    isReloadable: true,
    kind: { type: 'interval', bareUnitMs: hourMs },
    default: '7d',
    doc: 'How long [changes are retained](../operations/storage.md#retained-changes) for change streams and the history of nodes, at least `1s`.',
  },
  {
    name: 'quorate.history.maxSizeMb',
    isReloadable: true,
    kind: integer(0, 16_384, 'MiB'),
    default: '256',
    doc: 'Disk space for retained changes, for each [partition group](glossary.md#partitioning) on the server. Beyond it, the oldest changes expire early. 0 turns off change streams and the history of nodes, and removes what was retained. A change to or from 0 needs a restart.',
  },
  {
    name: 'quorate.history.allowAnonymous',
    kind: onOff,
    default: 'false',
    doc: 'Lets clients without a verified login [read the past](../security/README.md#the-past-needs-a-login): histories, undo, ended sessions and changes from any cursor. Cursors are then not signed. Use the same value on every member. `quorate ensemble` and the test kit set it.',
  },
  {
    name: 'quorate.backup.dir',
    isReloadable: true,
    kind: text('a directory or an s3:// URL'),
    doc: 'Turns on [scheduled backups](../operations/backup.md) into this directory or `s3://BUCKET/PREFIX`, with the transaction logs that follow them. The members may share one location, or each have their own.',
  },
  {
    name: 'quorate.backup.interval',
    isReloadable: true,
    kind: { type: 'interval', bareUnitMs: hourMs },
    default: '6h',
    doc: 'Interval between scheduled backups, at least `1s`. Transaction logs are archived at least every 10 seconds.',
  },
  {
    name: 'quorate.backup.retainCount',
    isReloadable: true,
    kind: integer(1, 10_000),
    default: '12',
    doc: 'Number of scheduled backups to keep, each with its logs.',
  },
  {
    name: 'snapCount',
    kind: integer(2),
    default: '100000',
    doc: 'Number of transactions between snapshots. Each interval is randomised between half this value and the full value.',
  },
  {
    name: 'snapSizeLimitInKb',
    kind: integer(-int32Max, int32Max, 'KiB'),
    default: '4194304',
    doc: 'Amount of transaction log between snapshots, randomised like `snapCount`. 0 or less disables this trigger.',
  },
  {
    name: 'preAllocSize',
    kind: integer(0, 4_194_304, 'KiB'),
    default: '65536',
    doc: 'Disk space that a log file preallocates at a time. Quorate caps it at 384 KiB.',
  },
  {
    name: 'txnLogSizeLimitInKb',
    kind: integer(-1, int32Max, 'KiB'),
    default: '-1',
    doc: 'Size at which a new log file starts. -1 starts one only at a snapshot.',
  },
  {
    name: 'forceSync',
    kind: onOff,
    default: 'yes',
    doc: 'Whether a write is flushed to disk before it is acknowledged. Only the exact value `no` disables this, and a power failure can then lose acknowledged writes.',
  },
  {
    name: 'quorate.directLog',
    kind: onOff,
    default: 'true',
    doc: 'Whether the log bypasses the page cache (O_DIRECT with O_DSYNC) on Linux file systems that support it. If false, the log uses fdatasync, which is equally durable and costs more CPU time.',
  },
  {
    name: 'fsync.warningthresholdms',
    isReloadable: true,
    kind: milliseconds(0),
    default: '1000',
    doc: 'An fsync of the log that takes longer than this is logged as a warning.',
  },
  // Compatibility: old snapshots and logs are purged every hour by default. Apache ZooKeeper keeps them unless
  // autopurge.purgeInterval is set; the value 0 restores that behaviour.
  {
    name: 'autopurge.purgeInterval',
    isReloadable: true,
    kind: { type: 'interval', bareUnitMs: hourMs },
    default: '1',
    property: 'none',
    doc: 'Interval between purges of old snapshots and logs. 0 disables purging. The files that Apache ZooKeeper has left are purged only if this key is set.',
  },
  {
    name: 'autopurge.snapRetainCount',
    isReloadable: true,
    kind: integer(-int32Max),
    default: '3',
    property: 'none',
    doc: 'Number of snapshots that a purge keeps, together with the logs that they need. Values below 3 are raised to 3. Fewer are kept when the disk would otherwise fill up.',
  },
  {
    name: 'quorate.purgeSizeMb',
    isReloadable: true,
    kind: integer(0, int32Max, 'MiB'),
    default: '1024',
    doc: 'If purging is on, a purge runs early when the files that it would remove reach this size. 0 disables early purges, including those for lack of disk space.',
  },
  {
    name: 'snapshot.compression.method',
    kind: choice('', 'gz', 'snappy'),
    default: '',
    doc: 'Compression of new snapshots. Empty means none. Existing snapshots are read in any of these formats.',
  },
  {
    name: 'snapshot.trust.empty',
    kind: onOff,
    default: 'false',
    doc: 'Whether the server may start from transaction logs when there is no snapshot.',
  },
  {
    name: 'digest.enabled',
    kind: onOff,
    default: 'true',
    doc: 'Whether a digest of the tree is stored in snapshots and transactions and verified during recovery.',
  },
  {
    name: 'closeSessionTxn.enabled',
    kind: onOff,
    default: 'true',
    doc: 'Whether the transaction that closes a session lists its ephemeral nodes.',
    unneeded: 'the transaction always lists the ephemeral nodes',
  },
  {
    name: 'serializeLastProcessedZxid.enabled',
    kind: onOff,
    default: 'true',
    doc: 'Whether a snapshot ends with the zxid of its last transaction.',
  },
  {
    name: 'datadir.autocreate',
    kind: onOff,
    default: 'true',
    doc: 'Whether missing data directories are created. If false, the server refuses to start without its `version-2` directories, which guards against an unmounted volume.',
  },
  {
    name: 'db.autocreate',
    kind: onOff,
    default: 'true',
    doc: 'Whether a member may start without data. If false, it refuses to start unless `dataDir` holds data or a file named `initialize`.',
    isOfEnsembles: true,
  },
  {
    name: 'forceSnapshotSync',
    kind: onOff,
    default: 'false',
    doc: 'Whether the leader always synchronises learners with a full snapshot.',
    isOfEnsembles: true,
  },
  {
    name: 'commitLogCount',
    kind: integer(-int32Max),
    default: '500',
    doc: 'Number of committed transactions kept in memory to synchronise learners. Values below 500 are raised to 500.',
    isOfEnsembles: true,
  },
  {
    name: 'snapshotSizeFactor',
    kind: decimal(-1, 1_000),
    default: '0.33',
    doc: 'Maximum amount of log, as a fraction of the snapshot size, that the leader sends to a learner instead of a snapshot. A learner that lacks at most 400 times `commitLogCount` transactions normally gets the log regardless. With a negative value, the log on disk is never sent.',
    isOfEnsembles: true,
  },
  {
    name: 'flushDelay',
    kind: milliseconds(0),
    default: '0',
    doc: 'Time that an fsync waits for further writes.',
    unneeded: 'writes are batched without a delay',
  },
  {
    name: 'maxWriteQueuePollTime',
    kind: optionalInteger('ms'),
    default: '-1',
    doc: 'Time that the log thread waits for requests.',
    unneeded: inertReason.threads,
  },
  {
    name: 'maxBatchSize',
    kind: integer(0),
    default: '1000',
    doc: 'Maximum number of writes per fsync.',
    unneeded: 'all pending writes share the next fsync, up to globalOutstandingLimit',
  },
])
