import { loginAdvice } from '@quorate/protocol/client/login-advice'
import { CodedError, counted } from '../reporting.ts'

/** Why `quorate undo` failed. */
export type UndoErrorCode =
  /** The history or backup lacks the requested time, or a value from that time. Choose another time, name a backup with `--from`, or restore the other nodes with `--partial`. */
  | 'UNDO_NOT_COVERED'
  /** `quorate undo --deleted` cannot tell which delete to undo, and has printed a command for each candidate. */
  | 'UNDO_AMBIGUOUS'
  /** The backups belong to another ensemble. */
  | 'UNDO_FOREIGN_BACKUP'
  /** The user may not read a node or its ACL, either now or at the time to be restored. Log in as its owner or an administrator. */
  | 'UNDO_DENIED'
  /** The subtree or a node is too large. */
  | 'UNDO_TOO_LARGE'
  /** Some nodes were not put back. Fix the reported causes, and repeat the command. */
  | 'UNDO_INCOMPLETE'

export class UndoError extends CodedError<UndoErrorCode> {
  override readonly name = 'UndoError'
  /** The message without the remedy. */
  readonly problem: string

  /** @param options `remedy` ends the message. Advice that names a flag belongs there, so that the console can leave it out. */
  constructor(
    code: UndoErrorCode,
    problem: string,
    options: ErrorOptions & { readonly remedy?: string } = {},
  ) {
    super(code, options.remedy === undefined ? problem : `${problem} ${options.remedy}`, options)
    this.problem = problem
  }
}

export function ambiguous(): UndoError {
  const remedy = 'Undo each one that you want back with its own command from the preview'
  return new UndoError('UNDO_AMBIGUOUS', `Several deletes may be the mistake. ${remedy}.`)
}

export function denied(what: string): UndoError {
  const message = `You may not read ${what}. An undo needs access both now and at the time of each change. Nothing was changed. Log in as its owner or as an administrator.`
  return new UndoError('UNDO_DENIED', message)
}

export function historyDenied(path: string): UndoError {
  const message = `You may not read the history of ${path}. An undo needs a verified login, and a grant if the ensemble enforces grants. Nothing was changed.`
  return new UndoError('UNDO_DENIED', message, { remedy: loginAdvice })
}

/** @param paths the nodes whose values are forgotten; at least one */
export function forgottenAdvice(paths: readonly string[]): string {
  return `The earlier value of ${counted(paths.length, 'node')}, such as ${paths[0]}, was forgotten with "quorate history --forget". A server's data directory still has forgotten values, until its logs are purged. To use it, run "quorate undo" on that machine with --from DATADIR.`
}

export function notCovered(
  problem: string,
  remedy = 'To use backups, pass --from BACKUP_DIR',
): UndoError {
  return new UndoError('UNDO_NOT_COVERED', `${problem}. Nothing was changed.`, {
    remedy: `${remedy}.`,
  })
}
