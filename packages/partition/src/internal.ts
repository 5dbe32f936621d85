/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export * from './restore/point-in-time.ts'
export * from './recovery/group-outline.ts'
export * from './recovery/repair-plan.ts'
export { Answer as PreambleAnswer } from './hosting/links/preamble.ts'
export { checkpointZxidsIn } from './restore/logged-checkpoint.ts'
export type { ZxidBounds } from './restore/log-span.ts'
export { findGroupFolders } from './restore/log-directories.ts'
export { groupName } from './restore/restore-errors.ts'
