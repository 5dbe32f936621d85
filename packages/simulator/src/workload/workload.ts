/** What clients do in a run: a stream of operations that depends on the seed and on the answers so far. */
import type { Answer, Operation } from '../client/operation.ts'

/** One object is shared by all clients of a run. */
export interface Workload {
  /** The client's next operation, or undefined if there is none at the moment. */
  next(client: string): Operation | undefined
  /** What a minimal client sends at once on each new connection, such as its credentials. */
  opening?(): readonly Operation[]
  answered(operation: Operation, err: number, answer: Answer): void
}
