/** Puts a subtree back through a client (ADR 63). `quorate import` shares the helpers. This entry does not load the server. */
export { HistoryPages } from './history-pages.ts'
export { HistorySource } from './history-source.ts'
export * from './node-states.ts'
export * from './node-versions.ts'
export { type PreparedUndo, prepareUndo } from './prepare-undo.ts'
export { type CounterLimits, raiseCounter } from './sequence-counters.ts'
export { forgottenAdvice, UndoError, type UndoErrorCode } from './undo-error.ts'
export type { Deletion, UndoReport } from './undo-report.ts'
export type { UndoRequest, UndoTarget } from './undo-request.ts'

/** @deprecated Kept for programs that were written against 0.7.0. */
export { hasCode, unless } from '@quorate/client/internal-core'
/** @deprecated Kept for programs that were written against 0.7.0. */
export { isAtOrBelow, parentOf } from '@quorate/protocol/internal'
