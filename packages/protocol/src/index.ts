/** The public API of @quorate/protocol. */
export {
  acl,
  type Acl,
  aclList,
  creatorAcl,
  type Id,
  idRecord,
  openAcl,
  Perms,
  readAcl,
} from './client/acl.ts'
export { base64Encode } from './platform/base64.ts'
export { ByteArena } from './jute/byte-arena.ts'
export {
  bytesEqual,
  concatBytes,
  highHalf,
  lowHalf,
  readInt32,
  readLong,
  readUint32,
  spanEquals,
  writeInt32,
  writeLong,
} from './jute/bytes.ts'
export { secretBytesEqual, secretTextsEqual } from './platform/secrets-equal.ts'
export { adler32, crc32, crc32OfWords, sha1 } from './platform/checksums.ts'
export {
  ChangeFlag,
  changePage,
  type ChangePage,
  ChangePageFlag,
  type ChangeRecord,
  ChangeRequestFlag,
  ChangeScope,
  changesRequest,
  type ChangesRequest,
  ChangeStatus,
  ChangeType,
  historyPage,
  type HistoryPage,
  type HistoryRecord,
  historyRequest,
  type HistoryRequest,
  pushedChangePage,
  type PushedChangePage,
} from './client/change-records.ts'
export {
  emptySubtreePage,
  forgetReply,
  type ForgetReply,
  hiddenSession,
  subtreeHistoryRequest,
  type SubtreeHistoryRequest,
  subtreePage,
  type SubtreePage,
  type SubtreeRecord,
  wantedCountMax,
} from './client/subtree-records.ts'
export {
  addWatchRequest,
  type AddWatchRequest,
  authPacket,
  type AuthPacket,
  type ClientInfo,
  create2Response,
  type Create2Response,
  createRequest,
  type CreateRequest,
  createTtlRequest,
  type CreateTtlRequest,
  errorResponse,
  type ErrorResponse,
  getAclResponse,
  type GetAclResponse,
  getAllChildrenNumberResponse,
  type GetAllChildrenNumberResponse,
  getChildren2Response,
  type GetChildren2Response,
  getChildrenResponse,
  type GetChildrenResponse,
  getDataResponse,
  type GetDataResponse,
  getEphemeralsRequest,
  type GetEphemeralsRequest,
  getEphemeralsResponse,
  type GetEphemeralsResponse,
  pathRecord,
  type PathRecord,
  pathVersionRequest,
  type PathVersionRequest,
  pathWatchRequest,
  type PathWatchRequest,
  reconfigRequest,
  type ReconfigRequest,
  saslToken,
  type SaslToken,
  setAclRequest,
  type SetAclRequest,
  setDataRequest,
  type SetDataRequest,
  setWatches2Request,
  type SetWatches2Request,
  setWatchesRequest,
  type SetWatchesRequest,
  statResponse,
  type StatResponse,
  watcherEvent,
  type WatcherEvent,
  watchTypeRequest,
  type WatchTypeRequest,
  whoAmIResponse,
  type WhoAmIResponse,
} from './client/client-records.ts'
export {
  checkStatRequest,
  type CheckStatRequest,
  ChildFilter,
  filteredListRequest,
  type FilteredListRequest,
  listWithDataRequest,
  type ListWithDataRequest,
  listWithDataResponse,
  type ListWithDataResponse,
  pathLimitRequest,
  type PathLimitRequest,
} from './client/keeper-records.ts'
export {
  childrenPageNamesMax,
  childrenPageRequest,
  type ChildrenPageRequest,
  childrenPageResponse,
  type ChildrenPageResponse,
  deleteSubtreeRequest,
  type DeleteSubtreeRequest,
  deleteSubtreeResponse,
  type DeleteSubtreeResponse,
  type SubtreeRefusal,
} from './client/large-tree-records.ts'
export { getNodeTypeResponse, type GetNodeTypeResponse, nodeTypeNames } from './client/node-type.ts'
export {
  boolean,
  buffer,
  byte,
  type Codec,
  decode,
  type Decoded,
  encode,
  int,
  long,
  longBits,
  nullableString,
  nullableVector,
  record,
  sessionId,
  string,
  vector,
  zxid,
} from './jute/codec.ts'
export {
  Capability,
  connectRequest,
  type ConnectRequest,
  connectResponse,
  type ConnectResponse,
  moveNotice,
  type MoveNotice,
  type OutcomeTerms,
  replyHeader,
  type ReplyHeader,
  replyHeaderLength,
  requestHeader,
  type RequestHeader,
  SessionRefusal,
} from './client/connect-records.ts'
export {
  CreateMode,
  hasTtl,
  isCreateMode,
  isEphemeral,
  isSequential,
  ttlMax,
} from './client/create-mode.ts'
export { digestId } from './client/digest-auth.ts'
export {
  electionFrameLengthMax,
  ElectionFrameSplitter,
  type TakeElectionFrame,
  writeElectionFrame,
} from './peer/election-frame-splitter.ts'
export {
  type ElectionHello,
  ElectionHelloReader,
  type ElectionHelloVersion,
  encodeElectionHello,
} from './peer/election-hello.ts'
export {
  type ElectionRefusal,
  type ElectionRefusalCode,
  isElectionRefusal,
} from './peer/election-refusal.ts'
export { ErrorCode, errorName, type ErrorName } from './client/error-code.ts'
export {
  delimitedHost,
  formatHostPort,
  type HostPort,
  isWildcardHost,
  parseHostPort,
  parsePort,
  splitHostAndPorts,
} from './peer/host-port.ts'
export { GatherBuffer } from './jute/gather-buffer.ts'
export { JuteError, type JuteErrorCode } from './jute/jute-error.ts'
export { juteMaxBufferDefault, JuteReader, type JuteReaderOptions } from './jute/jute-reader.ts'
export { type BufferPool, JuteWriter } from './jute/jute-writer.ts'
export {
  decodeAckEpoch,
  decodeDesignatedLeader,
  decodeLeaderInfo,
  decodeLearnerInfo,
  decodeRequestData,
  designatedLeaderLength,
  encodeAckEpoch,
  encodeDesignatedLeader,
  encodeLeaderInfo,
  encodeLearnerInfo,
  type ForwardedRequestData,
  type LeaderInfo,
  type LearnerInfo,
  learnerProtocolVersion,
  PeerCapability,
  readTouches,
  revalidationReply,
  type RevalidationReply,
  revalidationRequest,
  type RevalidationRequest,
  writeRequestPacket,
  writeTouch,
} from './peer/learner-records.ts'
export {
  type MultiOp,
  multiRequest,
  multiResponse,
  type MultiResult,
  writeMultiHeader,
} from './client/multi-records.ts'
export {
  decodeNotification,
  encodeNotification,
  type Notification,
  notificationVersion,
  noVote,
  PeerState,
} from './peer/notification.ts'
export { OpCode, opName, type OpName, Xid } from './client/op-code.ts'
export {
  createdPathsProof,
  type EndedSession,
  type OutcomeAnswer,
  type OutcomeQuestion,
  outcomesRequest,
  type OutcomesRequest,
  outcomesResponse,
  OutcomeState,
  withoutSequenceNumber,
} from './client/outcome-records.ts'
export { isValidPath, lastSlash, pathProblem, slash } from './client/path.ts'
export { type Platform, purePlatform } from './platform/platform.ts'
export {
  decodeQuorumAuthHeader,
  encodeQuorumAuthPacket,
  hasQuorumAuthMagic,
  type QuorumAuthHeader,
  quorumAuthHeaderLength,
  quorumAuthMagicLength,
  type QuorumAuthStatus,
  quorumAuthTokenLengthMax,
} from './peer/quorum-auth-packet.ts'
export {
  beginQuorumPacket,
  endQuorumPacket,
  PacketType,
  quorumPacket,
  type QuorumPacket,
  writeQuorumPacket,
} from './peer/quorum-packet.ts'
export {
  type QuorumPacketLimits,
  QuorumPacketSplitter,
  type QuorumPacketSplitterOptions,
  type TakeQuorumPacket,
} from './peer/quorum-packet-splitter.ts'
export {
  stat,
  type Stat,
  statLength,
  statPersisted,
  type StatPersisted,
  statPersistedLength,
} from './client/stat.ts'
export {
  countPageEntries,
  PageReader,
  partitionTxn,
  type PartitionTxn,
} from './txn/partition-txn.ts'
export {
  type CreateContainerTxn,
  type CreateTtlTxn,
  type CreateTxn,
  decodeTxnBody,
  digestVersion,
  encodeTxnBody,
  txn,
  type Txn,
  type TxnBody,
  txnDigest,
  type TxnDigest,
  txnDigestLength,
  txnHeader,
  type TxnHeader,
  txnHeaderLength,
  txnSession,
  txnType,
} from './txn/txn-records.ts'
export { utf8Decode, utf8Encode, utf8Length, utf8Write } from './platform/utf8.ts'
export { AddWatchMode, EventType, KeeperState, WatcherType } from './client/watch-event.ts'
export { isWellFormedTxn } from './txn/txn-structure.ts'
export {
  counterOf,
  epochOf,
  firstSessionId,
  formatSessionId,
  formatZxid,
  makeZxid,
  readSessionId,
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
  sessionPassword,
  writeSessionId,
  type Zxid,
} from './txn/zxid.ts'
export { assertInvariant, InvariantError } from './platform/invariant.ts'
export {
  type DigestMd5Inputs,
  digestMd5NonceCount,
  digestMd5Proofs,
  DigestMd5Responder,
  type DigestMd5ResponderOptions,
  parseDigestMd5Directives,
  quoteDigestMd5Value,
} from './sasl/digest-md5.ts'
export type { SaslClient, SaslServer, SaslStep } from './sasl/sasl-mechanism.ts'
