/** The public API of the cluster package. */
export type {
  AgentEvent,
  AgentOptions,
  AgentPorts,
  LeaderReport,
  PeerReport,
} from './agent/agent-ports.ts'
export type { AutopilotStatus, MemberStatus } from './agent/autopilot-status.ts'
export { defaultPolicy, type Policy } from './autopilot/policy.ts'
export type { Action, Change, LeavePlan, Step, Wait, WaitCode } from './autopilot/step.ts'
export type { ClusterView, MemberView } from './autopilot/view.ts'
export { ClusterError, type ClusterErrorCode } from './cluster-error.ts'
export { LoadAgent, type LoadEvent, type LoadPorts, type LoadStatus } from './load/load-agent.ts'
export type { LoadCounters, LoadReport } from './load/load-report.ts'
export type { LoadPolicy } from './load/observer-demand.ts'
export {
  type Applicant,
  type IdUse,
  isLabel,
  reserveId,
  serverIdMax,
} from './registry/id-allocation.ts'
export { Registry } from './registry/registry.ts'
export {
  clusterPath,
  formatRegistry,
  parseRegistry,
  registryFormat,
  registryPath,
} from './registry/registry-format.ts'
export {
  type Decision,
  decisionsMax,
  emptyRegistry,
  hasAgent,
  type MemberRecord,
  type MemberState,
  reasonLengthMax,
  recordOf,
  type RegistryState,
  retiredMax,
  type RetiredRecord,
  withDecision,
  withLeaving,
  withMember,
  withRetired,
} from './registry/registry-state.ts'
export { Agent } from './agent/agent.ts'
export type { ClientWork } from './agent/agent-session.ts'
export { decide } from './autopilot/decide.ts'
export { planLeave } from './autopilot/plan-leave.ts'
export {
  type Identity,
  isRetired,
  reconciled,
  withClusterId,
  withIdentity,
} from './registry/reconcile.ts'
export { type AcceptorPorts, JoinAcceptor } from './join/acceptor.ts'
export { type AddressChoice, joinAddressOf, otherAddresses } from './join/addresses.ts'
export {
  type Answer,
  type CallerPorts,
  describeAnswers,
  type FailedCall,
  JoinCaller,
  type Outcome,
} from './join/caller.ts'
export {
  type AdminPasswordStore,
  checkAuthorized,
  enrol,
  type Enrolled,
  type EnrolmentEvent,
  type EnrolmentOptions,
  type EnrolmentPorts,
  type IdentityStore,
  type SessionSecretStore,
} from './join/enrolment.ts'
export {
  formatIdentity,
  identityFormat,
  type JoiningIdentity,
  type MemberIdentity,
  parseIdentity,
  type ServerIdentity,
} from './join/identity.ts'
export { JoinError, type JoinErrorCode } from './join/join-error.ts'
export { leaveCluster, type LeaveOptions, type LeaveResult } from './join/leave.ts'
export {
  type MemberAgent,
  MemberService,
  type MemberServiceOptions,
  type MemberServicePorts,
} from './join/member-service.ts'
export type {
  ClusterReply,
  ClusterRequest,
  DrainRequest,
  isReply,
  isRequest,
  JoinedReply,
  JoinRequest,
  LeaveRequest,
  MemberClaim,
  MemberReply,
  PlannedStep,
  ProbeRequest,
  RefusedReply,
  WaitingReply,
} from './join/messages.ts'
export {
  isSessionSecret,
  type SessionProtection,
  type SessionSecret,
  type SessionTerms,
} from './join/session-secret.ts'
export { type JoinCredential, joinWord } from './join/wire.ts'
export { leaderReportOf } from './agent/leader-report.ts'
