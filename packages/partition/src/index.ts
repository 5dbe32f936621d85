/** The public API of the partition package. */
export { type BackupParts, setWritesStopped } from './backup/backup-calls.ts'
export { openConsistentImage } from './backup/consistent-cut.ts'
export {
  type Attempt,
  type BackupQueries,
  type CallName,
  type Calls,
  type CommandName,
  type Commands,
  type CopyCommands,
  type CopyQueries,
  type ExtensionQueries,
  type GroupCommands,
  type GroupQueries,
  type GroupStatus,
  LaneError,
  type Outcome,
  type Refusal,
  type RootCommands,
  type SessionKey,
  type UnitLoad,
} from './model/commands.ts'
export {
  type AttachmentRecord,
  type Checkpoint,
  type CopyRecord,
  type CopyState,
  type Decision,
  type GroupId,
  type GroupRecord,
  isServed,
  type Layout,
  type Move,
  rootGroup,
  type SessionRecord,
  type StatZxid,
  type UnitRecord,
} from './model/records.ts'
export { groupCountMax, partitionDefaults, type PartitionSettings } from './model/settings.ts'
export { patternCountMax, patternLengthMax, UnitPatterns } from './model/unit-patterns.ts'
export { PartitionError } from './partition-error.ts'
export { UnitDigest } from './transfer/unit-digest.ts'
export { type ExportLimits, UnitExporter } from './transfer/unit-exporter.ts'
export { unitSize, type UnitSize } from './transfer/unit-size.ts'
export type { Environment } from './ports/environment.ts'
export type {
  Arrival,
  CallOptions,
  Groups,
  HandedWatch,
  Handover,
  Lane,
  LaneClient,
  LaneListener,
  LaneLoss,
  LaneSession,
  WatchChange,
} from './ports/groups.ts'
export type { Placement, PlacementChange } from './ports/placement.ts'
export { Gateway, type GatewayConnection } from './gateway/gateway.ts'
export type {
  AdminHandler,
  AdminRequest,
  GatewayCounters,
  GatewayOptions,
  GatewayParts,
} from './gateway/gateway-parts.ts'
export { firstMembershipOf, type GroupRole, groupServerLine } from './hosting/group-membership.ts'
export type {
  LinkKind,
  LocalReplica,
  LocalReplicas,
  ReplicaStart,
} from './hosting/local-replicas.ts'
export { checkLayout } from './rules/layout-check.ts'
export { TreePlacement } from './rules/tree-placement.ts'
export { Controller } from './control/controller.ts'
export {
  type CloseStep,
  closeSteps,
  type MoveStep,
  moveSteps,
  type StepObserver,
} from './control/steps.ts'
export {
  type AdminCall,
  type AdminCalls,
  type AdminErrorCode,
  type AdminReply,
  type GroupSummary,
  type MeasuredLoad,
  type PartitionOverview,
  type UnitPage,
  unitPageLengthMax,
  type UnitPlace,
  type UnitSummary,
} from './admin/admin-messages.ts'
export { ChannelGroups, type ChannelGroupsParts } from './channel/channel-groups.ts'
export { connectPipe } from './channel/pipe.ts'
export { GroupEndpoint, type GroupEndpointParts } from './group/group-endpoint.ts'
export { GroupReplica, type GroupReplicaParts } from './hosting/group-replica.ts'
export { PartitionNode, type PartitionNodeParts } from './hosting/partition-node.ts'
export type { GroupTotals } from './health/group-census.ts'
export { decodePreamble } from './hosting/links/preamble.ts'
export { closeSession } from './control/close-session.ts'
