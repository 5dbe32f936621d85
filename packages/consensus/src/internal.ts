/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export type * from './log-codes/log-sink.ts'
export * from './quorum/health.ts'
export * from './quorum/progress-watch.ts'
export { takeoverFenceCxid } from './parts/takeover-fence.ts'
export { labelsIn, serverLabel, shownAddressOf } from './quorum/server-label.ts'
export { receiptSession } from './parts/touch-reports.ts'
export { cannotEnforce } from './parts/grant-gate.ts'
export { ReportLimiter } from './parts/report-limiter.ts'
