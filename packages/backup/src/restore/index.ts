/** What a restore decides. It is unsupported, and may change in any release. */
export { loadScheduled } from './load-scheduled.ts'
export { loadState, type StateInput } from './load-state.ts'
export { highestZxidAround, type NeighbourPorts } from './neighbouring-backups.ts'
export { describeRanges, timeRangesOf } from './restorable-times.ts'
export { RestoreError } from './restore-error.ts'
export type { BackupPart, RestorePoint, RestorePorts, RestoreSource } from './restore-ports.ts'
export { chooseEpoch, type EpochTargets } from './restored-epoch.ts'
