/** What a server and the simulator need to take scheduled backups. It is unsupported, and may change in any release. */
export { BackupDirectory } from './directory/backup-directory.ts'
export type { BackupMedium } from './directory/backup-medium.ts'
export { BucketMedium } from './directory/bucket-medium.ts'
export { type DirectoryCalls, DirectoryError } from './directory/directory-calls.ts'
export { type BackupFiles, FileMedium } from './directory/file-medium.ts'
export {
  type BucketEntry,
  collect,
  type ObjectStore,
  type UploadOptions,
} from './directory/object-store.ts'
export { type BackupClock, type BackupEnvironment, sleep } from './environment.ts'
export type { BackupMembers, NoAnswer } from './schedule/backup-peers.ts'
export { BackupSchedule, type ScheduleParts } from './schedule/backup-schedule.ts'
export type { SnapshotOutcome } from './schedule/backup-source.ts'
export type { BackupSettings, BackupStatus, LastBackup } from './schedule/backup-status.ts'
export type { ListedBackup, ScheduledBackups } from './schedule/scheduled-backups.ts'
