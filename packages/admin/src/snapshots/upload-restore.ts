/**
 * Restores a standalone server from an uploaded snapshot. The upload is verified and rewritten into a later epoch while the server keeps
 * running. One rename then makes it the newest snapshot, so a crash leaves either the old state or the new one. The old files stay
 * until they are purged.
 */
import { statfs } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { setImmediate } from 'node:timers/promises'
import { BackupError } from '@quorate/log/backup/backup-error'
import { BackupState, restoreEpochMargin } from '@quorate/log/backup/backup-state'
import { runSettling, type ScratchTree } from '@quorate/log/backup/scratch-tree'
import { snapshotName, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { SnapshotWriter } from '@quorate/log/snapshot/snapshot-writer'
import { replyOf } from '@quorate/log/disk/background'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { unreadableRules } from '@quorate/replica/access/access-rules'
import { nativeDecompressor } from '@quorate/server/platform/native-gzip'
import { removeScratchStores, ScratchStore } from '@quorate/server/storage/scratch-store'
import { SnapshotJob } from '@quorate/server/storage/snapshot-job'
import { callInBackground } from '@quorate/server/disk/background-files'
import { blockBytesOf } from '@quorate/server/disk/disk-full'
import { type LatestAccess, restoredAccess } from '@quorate/server/features/backup/restored-access'
import type { AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'
import { refusal } from './snapshot-refusal.ts'

/** Recovery removes files with such names, so a crash leaves nothing behind. */
const uploadName = 'snapshot.upload.tmp'
const stagedName = 'snapshot.restored.tmp'

interface Restored {
  readonly zxid: Zxid
  /** How the users and grants change. */
  readonly warnings: readonly string[]
}

interface RestoreOptions {
  readonly stalledMsMax: number
  /** Whether the upload's users and grants replace the server's later ones. */
  readonly usesOldAccess: boolean
}

/** @throws HttpError */
export async function restoreUpload(
  context: AdminContext,
  body: IncomingMessage,
  { stalledMsMax, usesOldAccess }: RestoreOptions,
): Promise<Restored> {
  const directory = versionDirectory(context.config.dataDir)
  const upload = `${directory}/${uploadName}`
  const staged = `${directory}/${stagedName}`
  const { disk } = context.requireParts().core.snapshots
  let scratch: ScratchStore | undefined
  try {
    body.socket.setTimeout(stalledMsMax)
    await receive(body, disk, upload, await uploadBytesMax(directory))
    body.socket.setTimeout(0)
    scratch = scratchStoreFor(context)
    const { access } = context.requireParts().core.inspection
    const { policy } = access
    const latest = latestAccessOf(context)
    const { zxid, warnings } = await stage(context, scratch?.tree, { latest, usesOldAccess })
    let isOutdated = false
    // Recovery makes the new name durable before the server serves again.
    await context.server()!.restart!(() => {
      isOutdated = !usesOldAccess && access.policy.zxid !== policy.zxid
      if (!isOutdated) disk.rename(staged, `${directory}/${snapshotName(zxid)}`)
    })
    if (isOutdated)
      throw refusal(
        'SNAPSHOT_NOT_WRITTEN',
        'The users or grants have changed during the restore, so nothing was restored. Send the snapshot again.',
      )
    return { zxid, warnings }
  } catch (cause) {
    if (cause instanceof HttpError) throw cause
    const { message } = cause as Error
    if (cause instanceof BackupError)
      throw refusal('UPLOAD_UNUSABLE', message.replace(upload, 'The upload'), { cause })
    throw refusal('SNAPSHOT_NOT_WRITTEN', `Cannot restore the snapshot: ${message}.`, { cause })
  } finally {
    scratch?.remove()
    for (const path of [upload, staged])
      await callInBackground(disk, ['remove', path]).catch(() => {})
  }
}

/** Leaves space for the rewritten copy and for the server's log. A disk in memory has no statistics, and gets 1 GiB. */
async function uploadBytesMax(directory: string): Promise<number> {
  const space = await statfs(directory).catch(() => undefined)
  return space === undefined ? 2 ** 30 : Math.floor((space.bavail * blockBytesOf(space)) / 3)
}

async function receive(
  body: IncomingMessage,
  disk: Disk,
  path: string,
  bytesMax: number,
): Promise<void> {
  const check = (bytes: number): void => {
    if (bytes > bytesMax)
      throw refusal(
        'UPLOAD_TOO_LARGE',
        `The upload exceeds ${bytesMax} bytes, a third of the free disk space.`,
      )
  }
  check(Number(body.headers['content-length'] ?? 0))
  const file = await callInBackground(disk, ['openForWrite', path, { truncate: true }])
  try {
    let position = 0
    for await (const chunk of body.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      const at = position
      check((position += chunk.length))
      await replyOf((done) => file.write(chunk, 0, chunk.length, at, done))
    }
  } finally {
    file.close()
  }
}

/** Undefined for a server that holds its tree in memory. The running server uses its own budget, so this store gets a small one. */
function scratchStoreFor({ config }: AdminContext): ScratchStore | undefined {
  if (config.storage.mode !== 'rocksdb') return undefined
  removeScratchStores(config.dataDir)
  return new ScratchStore(config.dataDir, config.storage.cacheBytes / 4)
}

/** Undefined if the server has no rules, or cannot read them. */
function latestAccessOf(context: AdminContext): LatestAccess | undefined {
  const { inspection, snapshots } = context.requireParts().core
  const { policy } = inspection.access
  if (policy.zxid === 0 || policy.rules === unreadableRules) return undefined
  return { rules: policy.rules, zxid: snapshots.lastZxid, origin: 'the replaced state' }
}

async function stage(
  context: AdminContext,
  scratch: ScratchTree | undefined,
  choice: { readonly latest: LatestAccess | undefined; readonly usesOldAccess: boolean },
): Promise<Restored> {
  const directory = versionDirectory(context.config.dataDir)
  const { disk } = context.requireParts().core.snapshots
  const load = BackupState.load(
    {
      disk,
      decompressor: nativeDecompressor,
      path: `${directory}/${uploadName}`,
    },
    scratch,
  )
  const state = await runSettling(load, scratch, () => setImmediate())
  if (state.tree.znodes.cleanableCount('ttl') > 0 && !context.config.extendedTypesEnabled)
    throw refusal(
      'UPLOAD_UNUSABLE',
      'The snapshot has TTL nodes, which this server would delete. Set extendedTypesEnabled=true.',
    )
  const highestZxid = Math.max(state.tree.lastZxid, context.requireParts().core.snapshots.lastZxid)
  const { kept, warnings } = restoredAccess(state.tree, { ...choice, option: 'oldAccess=true' })
  const epoch = epochOf(highestZxid) + restoreEpochMargin
  await runSettling(state.enterEpochInSteps(epoch, kept), scratch)
  const writer = new SnapshotWriter(disk, directory, state.openImage(), {
    fileName: stagedName,
  })
  await replyOf((done) => void new SnapshotJob(writer, done))
  return { zxid: state.tree.lastZxid, warnings }
}
