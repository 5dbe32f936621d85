/**
 * The crash-safe commit of a conversion, a recovery or a restore.
 *
 * 1. Each phase is durable on all servers before the next begins on any. So no old state is lost before every server shows that the
 *    commit is unfinished, and no server is released before all have the new state.
 * 2. Each phase can be repeated, so the same command finishes a commit that was interrupted at any point.
 */

/** What a commit does to one server or to several. Each phase is durable when it returns. */
export interface Change {
  /** Writes new state under names that a server ignores. */
  stage?(): void
  /** Keeps the server from starting. */
  block?(): void
  /** Stores what a repeated command needs to know once the old state is gone. */
  record?(): void
  /** Replaces the ledger and the engine's state. */
  install?(): void
  /** Updates the configuration files. */
  configure?(): void
  /** Marks the commit as finished, and lets the server start. */
  release?(): void
}

const phases = ['stage', 'block', 'record', 'install', 'configure', 'release'] as const

/** The servers must be locked. Within a phase, the changes are made in the order of the list. */
export function commit(changes: readonly Change[]): void {
  for (const phase of phases) for (const change of changes) change[phase]?.()
}
