/** The public API of the consensus package. */
export { createEngine } from './create-engine.ts'
export {
  type ConsensusName,
  consensusNames,
  type Engine,
  type EngineName,
  type EngineState,
  type EngineStatus,
  type LearnerStatus,
  type LearnerView,
  type PeerPort,
} from './engine/engine.ts'
export { EngineError, type EngineErrorCode } from './engine/engine-error.ts'
export { engineDefaults, type EngineOptions } from './engine/engine-options.ts'
export type {
  EnginePorts,
  EngineReport,
  EpochStore,
  HardStateStore,
  LogStore,
  MembershipStore,
  OlderLog,
  ProposalReader,
  SnapshotStore,
  StandalonePorts,
  StateImage,
  StateReceiver,
} from './engine/engine-ports.ts'
export {
  checkDataEngine,
  epochLimit,
  formatHardState,
  type HardState,
  hardStateFileName,
  isClusterId,
  memberHardState,
  newClusterId,
  parseHardState,
  type Standing,
} from './engine/hard-state.ts'
export type {
  ConsensusEffects,
  ConsensusEngine,
  ConsensusHost,
  ForwardedRequest,
  LeaderHost,
  LeaderTerm,
  Learner,
  LearnerHost,
  LearnerTerm,
  Proposal,
  ProposalSink,
  ReconfigurationRequest,
  Role,
  Term,
} from './engine/terms.ts'
export {
  type LogArea,
  type LogCode,
  type LogCodeDescription,
  logCodes,
} from './log-codes/log-codes.ts'
export type {
  Appointment,
  Clock,
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from './engine/peer-link.ts'
export {
  HierarchicalQuorums,
  type HierarchicalQuorumsOptions,
} from './quorum/hierarchical-quorums.ts'
export {
  formatMembership,
  type HostPort,
  isFollower,
  type Member,
  type Membership,
  membershipOf,
  type MembershipParts,
  staysLeader,
  withVersion,
} from './quorum/membership.ts'
export { MembershipError, type MembershipErrorCode } from './quorum/membership-error.ts'
export {
  checkedAddresses,
  membershipInNode,
  parseId,
  parseMembership,
  type ParseMembershipOptions,
  parseMembershipParts,
} from './quorum/parse-membership.ts'
export {
  planReconfiguration,
  type ReconfigurationOptions,
  type ReconfigurationPlan,
} from './quorum/reconfiguration.ts'
export { jointQuorum, MajorityQuorums, type QuorumSystem } from './quorum/quorum-system.ts'
export { formatServerLine, parseServerLine } from './quorum/server-line.ts'
export { disklessIdOf, serverOfLearner } from './parts/peers/diskless-id.ts'
export { isNoOp } from './parts/log/txn-bytes.ts'
export * as replicationWire from './replication/network/replication-wire.ts'
export {
  type Candidate,
  ElectionConnections,
  type ElectionConnectionsParameters,
  type ElectionHost,
  type ElectionOptions,
  type ElectionParameters,
  type ElectionPart,
  type ElectionStart,
  type ElectionState,
  type ElectionTransport,
  FastLeaderElection,
  StandaloneEngine,
  type Vote,
  type WinnerStanding,
  zabDefaults,
  ZabEngine,
  type ZabHistory,
  type ZabOptions,
  type ZabPorts,
  type ZabReport,
} from './compat/engine-classes.ts'
