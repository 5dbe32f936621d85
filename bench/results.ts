export type { Measurement } from './runner/results.ts'
