/** Loads a snapshot, and advances it by one log or by the logs of all groups. */
import { BackupError } from '@quorate/log/backup/backup-error'
import { BackupState } from '@quorate/log/backup/backup-state'
import { replayLogsInSteps } from '@quorate/log/backup/log-replay'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { GroupZxids } from '@quorate/log/backup/stored-backups'
import type { ZxidBounds } from '@quorate/partition/restore/log-span'
import { PointInTime, type ReplayedGroup } from '@quorate/partition/restore/point-in-time'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { counted, formatTime } from '@quorate/protocol/platform/message-parts'
import type { RestorePoint, RestorePorts, RestoreSource } from './restore-ports.ts'

export interface StateInput extends RestorePoint {
  /** Undefined takes the newest one in `directories`. */
  readonly snapshot: string | undefined
  /** The folders of the logs, as the operator named them. */
  readonly logs: readonly string[]
  /** The absolute paths of those folders, and of any others that have the snapshots of groups. */
  readonly directories: readonly string[]
  /** For a server's own logs: the transactions that its other files say it has logged. */
  readonly markedZxidsIn?: (logs: string) => readonly Zxid[]
  /** For archived logs: how far each group's log must reach. */
  readonly completeZxids?: GroupZxids
  readonly boundsByGroup?: ReadonlyMap<number, ZxidBounds>
  /** Whether a manifest says that the snapshot has a cut section. */
  readonly isPartitioned?: boolean
}

/** @throws BackupError, or the error of the scratch store */
export async function loadState(input: StateInput, ports: RestorePorts): Promise<RestoreSource> {
  const { snapshot, logs } = input
  const { files, scratch } = ports
  const point = logs.length === 0 ? undefined : new PointInTime({ ...files, ...input, formatTime })
  const path = snapshot ?? point!.newestSnapshot()
  const read = (point ?? files).read
  const state = await ports.runLoad(BackupState.load({ ...files, read, path }, scratch))
  const { lastZxid, znodes } = state.tree
  const name = snapshot === undefined ? `Snapshot ${path}` : 'Backup'
  ports.say(`${name}: zxid 0x${formatZxid(lastZxid)}, ${counted(znodes.count, 'node')}.`)
  if (point === undefined) return { state, sourceZxid: lastZxid }
  const replay = await ports.runReplay(point.replay(state))
  if (replay === undefined && input.isPartitioned === true)
    throw incompleteSnapshot(
      path,
      "lacks the section that records where each group's log continues",
    )
  if (replay === undefined) return { state, sourceZxid: await replayOneLog(state, input, ports) }
  for (const group of replay.groups) reportGroup(group, ports)
  return { state, sourceZxid: replay.highestZxid }
}

export function incompleteSnapshot(snapshot: string, problem: string): BackupError {
  return new BackupError(
    'BACKUP_DAMAGED',
    `${snapshot} ${problem}. Copy the file again, or name the folder of an earlier backup.`,
  )
}

/** @returns the highest zxid in the backup and the logs */
async function replayOneLog(
  state: BackupState,
  { logs: [logs = '', other], toZxid, toTimeMs, completeZxids, markedZxidsIn }: StateInput,
  { files, say, runReplay }: RestorePorts,
): Promise<Zxid> {
  if (other !== undefined)
    throw new BackupError(
      'BACKUP_LOG_GAP',
      'The backup records no groups of a partitioned ensemble, so it takes the logs of only one server. Pass --logs once.',
    )
  const directory = files.disk.list(logs).includes('version-2') ? versionDirectory(logs) : logs
  const expectedZxids = markedZxidsIn?.(logs) ?? []
  const storedZxid = toTimeMs === undefined ? expectedZxids.at(-1) : undefined
  const limits = { toZxid, toTimeMs, expectedZxids, completeZxid: completeZxids?.[0] ?? storedZxid }
  const steps = replayLogsInSteps(state, { ...files, directory, ...limits })
  const { count, lastTimeMs, highestZxid } = await runReplay(steps)
  const time = lastTimeMs === undefined ? '' : ` of ${formatTime(lastTimeMs)}`
  say(
    `Replayed ${counted(count, 'transaction')}, up to zxid 0x${formatZxid(state.tree.lastZxid)}${time}.`,
  )
  return highestZxid
}

function reportGroup(replayed: ReplayedGroup, { say, warn }: RestorePorts): void {
  const { group, folder, count, lastTimeMs, stoppedBy } = replayed
  const name = group === 0 ? 'Root group' : `Group ${group}`
  const time = lastTimeMs === undefined ? '' : `, up to ${formatTime(lastTimeMs)}`
  say(`${name}: replayed ${counted(count, 'transaction')} from ${folder}${time}.`)
  if (replayed.hasClockGoneBack)
    warn(
      `${name} may stop early, because a clock was set back: its log has later transactions that are dated before the requested time. Check with "quorate log". To include them, use a later backup, or omit --to-time.`,
    )
  if (stoppedBy !== undefined)
    warn(
      `${name} stops before the requested time. By another group's clock, a move of ${JSON.stringify(stoppedBy)} had not got that far. To include the move, pass a later time.`,
    )
}
