/** The placement as the root replica's tree holds it. It follows the control table entry by entry, and reloads a replaced tree. */
import type { Acl } from '@quorate/protocol/client/acl'
import { formatSessionId, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type {
  Checkpoint,
  Decision,
  GroupRecord,
  Layout,
  SessionRecord,
  UnitRecord,
} from '../model/records.ts'
import type { Placement, PlacementChange } from '../ports/placement.ts'
import {
  checkpointPrefix,
  checkpointsKept,
  decisionsKey,
  groupPrefix,
  layoutKey,
  sessionIdOfKey,
  sessionKey,
  sessionPrefix,
  stored,
  unitPrefix,
} from './control-keys.ts'
import { findNode } from './unit-pins.ts'

type Listener = (kind: PlacementChange, unit?: string) => void

export class TreePlacement implements Placement {
  readonly #source: () => Tree
  #tree: Tree | undefined
  #stopListening: (() => void) | undefined
  #listeners: readonly Listener[] = []
  #groups: readonly GroupRecord[] = []
  #checkpoints: readonly Checkpoint[] = []
  readonly #units = new Map<string, UnitRecord>()
  readonly #closingSessions = new Set<SessionId>()

  /** @param parts.tree gives the root replica's current tree */
  constructor(parts: { readonly tree: () => Tree }) {
    this.#source = parts.tree
  }

  get tree(): Tree {
    this.refresh()
    return this.#tree!
  }

  get zxid(): Zxid {
    return this.tree.lastZxid
  }

  get layout(): Layout | undefined {
    return stored(this.tree, layoutKey)
  }

  get groups(): readonly GroupRecord[] {
    this.refresh()
    return this.#groups
  }

  get units(): ReadonlyMap<string, UnitRecord> {
    this.refresh()
    return this.#units
  }

  get checkpoints(): readonly Checkpoint[] {
    this.refresh()
    return this.#checkpoints
  }

  get decisions(): readonly Decision[] {
    return stored(this.tree, decisionsKey) ?? []
  }

  get closingSessions(): ReadonlySet<SessionId> {
    this.refresh()
    return this.#closingSessions
  }

  aclOf(path: string): readonly Acl[] | undefined {
    const node = findNode(this.tree, path)
    return node === absent ? undefined : this.tree.acl(node)
  }

  session(id: SessionId): SessionRecord | undefined {
    return stored(this.tree, sessionKey(formatSessionId(id)))
  }

  listen(changed: Listener): () => void {
    this.#listeners = [...this.#listeners, changed]
    return () => {
      this.#listeners = this.#listeners.filter((each) => each !== changed)
    }
  }

  /** Reloads everything if the tree has been replaced. Call it when a term starts; every read does so too. */
  refresh(): void {
    const tree = this.#source()
    if (tree === this.#tree) return
    this.#tree = tree
    this.#stopListening?.()
    this.#stopListening = tree.control.listen((key, value) => this.#changed(key, value))
    this.#loadGroups()
    this.#checkpoints = this.#values<Checkpoint>(checkpointPrefix).toSorted(
      (a, b) => a.zxid - b.zxid,
    )
    this.#units.clear()
    this.#closingSessions.clear()
    for (const [key, value] of tree.control.entries(unitPrefix)) this.#setUnit(key, value)
    for (const [key, value] of tree.control.entries(sessionPrefix)) this.#setSession(key, value)
    this.#announce('all')
  }

  #changed(key: string, value: unknown): void {
    if (key.startsWith(unitPrefix)) this.#announce('unit', this.#setUnit(key, value))
    else if (key.startsWith(sessionPrefix)) {
      this.#setSession(key, value)
      this.#announce('session')
    } else if (key.startsWith(groupPrefix)) {
      this.#loadGroups()
      this.#announce('group')
    } else if (key.startsWith(checkpointPrefix) && value === undefined) {
      // Only a recovery deletes checkpoints, and it deletes all.
      this.#checkpoints = []
    } else if (key.startsWith(checkpointPrefix)) {
      const kept = this.#checkpoints.slice(1 - checkpointsKept)
      this.#checkpoints = [...kept, value as Checkpoint]
      this.#announce('checkpoint')
    } else if (key === layoutKey) this.#announce('layout')
    else if (key === decisionsKey) this.#announce('decision')
  }

  /** Returns the unit. */
  #setUnit(key: string, value: unknown): string {
    const unit = key.slice(unitPrefix.length)
    if (value === undefined) this.#units.delete(unit)
    else this.#units.set(unit, value as UnitRecord)
    return unit
  }

  #setSession(key: string, value: unknown): void {
    const id = sessionIdOfKey(key.slice(sessionPrefix.length))
    if ((value as SessionRecord | undefined)?.closingAt === undefined)
      this.#closingSessions.delete(id)
    else this.#closingSessions.add(id)
  }

  #loadGroups(): void {
    this.#groups = this.#values<GroupRecord>(groupPrefix).toSorted((a, b) => a.id - b.id)
  }

  #values<Value>(prefix: string): Value[] {
    return Array.from(this.#tree!.control.entries(prefix), ([, value]) => value as Value)
  }

  #announce(kind: PlacementChange, unit?: string): void {
    for (const listener of this.#listeners) listener(kind, unit)
  }
}
