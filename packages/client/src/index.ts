/** The platform-independent client. It runs in any environment that implements `World`. */
export type { CallOptions } from './calls/call.ts'
export type { AbortSignalLike } from './calls/calls-by-signal.ts'
export type { Change, ChangeListener, ChangeType } from './watches/change.ts'
export type { ChangeStream, ChangeStreamOptions, StreamedChange } from './changes/change-stream.ts'
export type { HistoryEntry, HistoryOptions, NodeHistory } from './changes/node-history.ts'
export type { ClientCodec, CodecOption, CodecsByPath, ValueAt } from './codecs/codecs-by-path.ts'
export type { Child } from './nodes/children-values.ts'
export type { ChildrenPage, ChildrenPageOptions } from './nodes/child-pages.ts'
export type { LazyChildren } from './nodes/lazy-children.ts'
export type { CreatedNode } from './nodes/create-calls.ts'
export type {
  Change as ValueChange,
  UpdateCreateOptions,
  Updated,
  UpdateOptions,
} from './nodes/update-calls.ts'
export type { EnsembleConfig, EnsembleServer, PeerAddress } from './connection/ensemble-config.ts'
export type { Watched } from './watches/one-shot-watch.ts'
export type { ReadRequest, ReadResult, ReadResults } from './nodes/multi-read.ts'
export type { NodeType, ValueWithStat } from './nodes/read-calls.ts'
export type { Membership } from './nodes/membership-calls.ts'
export type {
  AddWatchOptions,
  ClientOptions,
  CreateOptions,
  DeleteOptions,
  DeleteProgress,
  ReadLevel,
  ReadOptions,
  ReconfigOptions,
  RemoveWatchesOptions,
  SetOptions,
  VersionOptions,
  ViewOptions,
  WatchOptions,
  WatchStreamOptions,
} from './options.ts'
export type { AuthSource } from './auth/credential.ts'
export { digestMd5, type DigestMd5Options } from './auth/digest-md5.ts'
export type {
  AsyncSaslExchange,
  AsyncSaslMechanism,
  SaslExchange,
  SaslMechanism,
} from './auth/sasl.ts'
export type { UnrestoredNode } from './session/kept-ephemerals.ts'
export type { SessionRenewal } from './session/renewal.ts'
export { SessionLoss, type SessionLossReason } from './session/session-loss.ts'
export type { SessionIdentity, SessionState, StateChange } from './session/session-state.ts'
export type { TracedCall, TracedConnection, TracedState, Tracer } from './tracer.ts'
export { Transaction } from './nodes/transaction.ts'
export type { CodecChoice, Schema, ValueCodec, ValueOf } from './codecs/value-codec.ts'
export { type Gap, type WatchedChange, WatchStream } from './watches/watch-stream.ts'
export type {
  Alarm,
  Clock,
  Link,
  LinkListener,
  Random,
  ServerAddress,
  Transport,
  World,
} from './world.ts'
export { type OnExpired, ZooKeeper, type ZooKeeperOptions } from './zookeeper.ts'
export type { ZooKeeperEvents } from './events.ts'
export {
  type ClientErrorName,
  ZooKeeperError,
  type ZooKeeperErrorCode,
  type ZooKeeperErrorOptions,
} from './zookeeper-error.ts'
export { type Acl, creatorAcl, openAcl, Perms, readAcl } from '@quorate/protocol/client/acl'
export type { ClientInfo } from '@quorate/protocol/client/client-records'
export { digestId } from '@quorate/protocol/client/digest-auth'
export type { Stat } from '@quorate/protocol/client/stat'
export type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
export type { SessionLease } from './session/session-lease.ts'
