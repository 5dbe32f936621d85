/** The tree as the disk has it: the start of a server. */
import type { LogCode } from '@quorate/consensus'
import {
  type Disk,
  LoadProgressReporter,
  type PausedLoad,
  type Recovery,
  recover,
  SnapshotWriter,
  versionDirectory,
  writeSnapshot,
} from '@quorate/log'
import { Tree, type TreeOptions } from '@quorate/tree'
import type { ServerConfig } from '../config/server-config.ts'
import { describeDiskError } from '../disk/disk-full.ts'
import { ExitCode } from '../lifecycle/exit-code.ts'
import { nativeDecompressor } from '../platform/native-gzip.ts'
import { nativePlatform } from '../platform/native-platform.ts'
import { ServerError } from '../lifecycle/server-error.ts'
import type { LogSink } from '../logging/server-log.ts'

export interface RecoveredTree {
  readonly tree: Tree
  readonly recovery: Recovery
}

/**
 * Loads the newest snapshot and replays the log after it, in slices. A first start writes an empty snapshot, without which the next
 * start would refuse the logs.
 * @param log receives the progress of a long load
 * @throws ServerError RECOVERY_FAILED
 */
export async function recoverTree(
  config: ServerConfig,
  disk: Disk,
  notices: Required<Pick<TreeOptions, 'digestMismatched' | 'softQuotaExceeded'>>,
  log?: LogSink,
): Promise<RecoveredTree> {
  const options: TreeOptions = {
    platform: nativePlatform,
    extendedTypesEnabled: config.extendedTypesEnabled,
    ...notices,
  }
  let tree = new Tree(options)
  let isLoaded = false
  const target = {
    newLoader() {
      tree = new Tree(options)
      isLoaded = true
      return tree.loader()
    },
    replay(_zxid: number, bytes: Uint8Array, start: number, end: number) {
      if (!isLoaded) tree.createSystemNodes()
      isLoaded = true
      tree.apply(bytes, start, end)
    },
  }
  try {
    const recovery = await new Promise<Recovery>((resolve, reject) => {
      const directories = { dataDirectory: config.dataDir, logDirectory: config.dataLogDir }
      const more = {
        platform: nativePlatform,
        decompressor: nativeDecompressor,
        trustsEmptySnapshot: config.trustsEmptySnapshot,
        pauseLoad: yieldToEventLoop(log),
      }
      recover({ disk, ...directories, target, ...more }, (error, found) =>
        found === undefined ? reject(error) : resolve(found),
      )
    })
    if (!isLoaded) tree.createSystemNodes()
    if (recovery.snapshotZxid === undefined) await writeFirstSnapshot(config, disk, tree)
    return { tree, recovery }
  } catch (error) {
    throw recoveryFailed(error)
  }
}

function yieldToEventLoop(log: LogSink<LogCode> | undefined): (load: PausedLoad) => void {
  const progress = new LoadProgressReporter((event) => log?.write(event))
  return (load) => {
    progress.sliceLoaded(load.progress, performance.now())
    setImmediate(() => load.resume())
  }
}

export function recoveryFailed(cause: unknown): ServerError {
  const reason = describeDiskError(cause)
  const message = `the server cannot start from its data directory: ${reason}`
  return new ServerError('RECOVERY_FAILED', ExitCode.dataDirectory, message, { cause })
}

async function writeFirstSnapshot(config: ServerConfig, disk: Disk, tree: Tree): Promise<void> {
  const writer = new SnapshotWriter(disk, versionDirectory(config.dataDir), tree.openImage(), {
    platform: nativePlatform,
    writesDigest: config.digestEnabled,
    writesLastZxid: config.snapshotsHaveLastZxid,
  })
  await new Promise<void>((resolve, reject) => {
    writeSnapshot(writer, (error) => (error === undefined ? resolve() : reject(error)))
  })
}
