/** The root group's records as this server has applied them. They are current after a barrier on the root group. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type {
  Checkpoint,
  Decision,
  GroupRecord,
  Layout,
  SessionRecord,
  UnitRecord,
} from '../model/records.ts'

export interface Placement {
  /** The last root zxid applied here. */
  readonly zxid: Zxid
  /** Undefined until the first leader has initialised the ensemble. Until then all units live in the root group. */
  readonly layout: Layout | undefined
  /** The data groups, by ascending number. */
  readonly groups: readonly GroupRecord[]
  /** Cheap enough to read for every request. */
  readonly units: ReadonlyMap<string, UnitRecord>
  /** Oldest first. */
  readonly checkpoints: readonly Checkpoint[]
  /** The latest decisions of the balancer and of operators, oldest first. */
  readonly decisions: readonly Decision[]
  readonly closingSessions: ReadonlySet<SessionId>
  /** The ACL of a node in the root group, or undefined if there is no such node. */
  aclOf(path: string): readonly Acl[] | undefined
  session(id: SessionId): SessionRecord | undefined
  /** Calls `changed` during the root replica's event, so it should only schedule work. `all`: the tree was replaced. */
  listen(changed: (kind: PlacementChange, unit?: string) => void): () => void
}

export type PlacementChange =
  | 'layout'
  | 'group'
  | 'unit'
  | 'session'
  | 'checkpoint'
  | 'decision'
  | 'all'
