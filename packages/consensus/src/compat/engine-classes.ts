/** The engines' own classes and types, which earlier releases exported. New code uses `createEngine`. */
export * from '../standalone/standalone.ts'
export {
  ElectionConnections,
  type ElectionConnectionsParameters,
} from '../zab/election/election-connections.ts'
export * from '../zab/election/election-ports.ts'
export { FastLeaderElection } from '../zab/election/fast-leader-election.ts'
export type { Candidate, ElectionState, Vote } from '../zab/election/vote.ts'
export * from '../zab/zab-ports.ts'
export { ZabEngine } from '../zab/zab-engine.ts'
