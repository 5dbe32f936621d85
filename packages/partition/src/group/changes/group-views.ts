/**
 * Adapts the replica's pages of changes to a group. A view is consulted while its page is built, and then describes that page.
 *
 * 1. A listing shows only what the group serves: neither placeholders, nor copies that are arriving or have left.
 * 2. The group's tree does not decide access to a change whose unit has left since. It may still hold an old copy, with old ACLs.
 *    A recovery may have taken any unit away.
 */
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import type { PastBounds } from '@quorate/replica/access/past-bounds'
import type { ChangeJournal } from '@quorate/replica/change-journal/change-journal'
import type { DepartedNode, GroupView } from '@quorate/replica/change-streams/serving/change-source'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { absent } from '@quorate/tree/store/node-store'
import {
  type ChangeQueries,
  type DepartedNodes,
  endOfUnit,
  type ListedUnit,
  type NodeId,
  nodeKey,
  type Placed,
  type ReaderArgs,
} from '../../model/change-queries.ts'
import type { StatZxid } from '../../model/records.ts'
import { findNode } from '../../rules/unit-pins.ts'
import type { ServedUnits } from '../served-units.ts'
import { markersAfter } from './markers.ts'

export interface ViewParts {
  readonly units: ServedUnits
  readonly journal: ChangeJournal
  readonly options: ReplicaOptions
}

type StreamArgs = ChangeQueries['readChanges']['args']
type StreamResult = ChangeQueries['readChanges']['result']
type Place = 'node' | 'skip' | 'stop'

const controlPath = '/zookeeper/partitions'
/** In memory, finding a node's next siblings takes a pass over all of them. So one answer names many units. */
const nextUnitsMax = 128
const nextUnitsLengthMax = 65_536

class ReaderView<Args extends ReaderArgs> {
  protected readonly parts: ViewParts
  protected readonly args: Args
  readonly #after: StatZxid
  readonly #departedByUnit = new Map<string, { after: StatZxid; nodes: Map<string, NodeId> }>()
  #markers: readonly Placed[] | undefined
  #leftAtByUnit: ReadonlyMap<string | undefined, StatZxid> | undefined

  /** @param after the page has no change up to this position */
  constructor(parts: ViewParts, args: Args, after: StatZxid) {
    this.parts = parts
    this.args = args
    this.#after = after
  }

  get departed(): DepartedNodes[] {
    return Array.from(this.#departedByUnit, ([unit, { after, nodes }]) => ({
      unit,
      after,
      nodes: [...nodes.values()],
    }))
  }

  get bounds(): PastBounds | undefined {
    return this.args.bounds
  }

  departedNode(bytes: Uint8Array, czxid: Zxid, zxid: Zxid): DepartedNode | undefined {
    const leftAtByUnit = (this.#leftAtByUnit ??= new Map(
      this.markers.flatMap((it) => (it.type === 'arrival' ? [] : [[it.unit, it.position.zxid]])),
    ))
    if (leftAtByUnit.size === 0) return undefined
    const node = { path: this.text(bytes), czxid }
    const unit = this.parts.units.patterns.unitOf(node.path)
    const leftAt = Math.max(leftAtByUnit.get(unit) ?? 0, leftAtByUnit.get(undefined) ?? 0)
    if (unit === undefined || leftAt < zxid) return undefined
    const departed = this.#departedByUnit.get(unit) ?? { after: zxid, nodes: new Map() }
    departed.after = Math.min(departed.after, zxid)
    departed.nodes.set(nodeKey(node), node)
    this.#departedByUnit.set(unit, departed)
    return { acl: this.args.acls[nodeKey(node)], latest: this.args.latestByPath[node.path] }
  }

  /** Read once per attempt to build the page, which may have to wait. */
  protected get markers(): readonly Placed[] {
    return (this.#markers ??= markersAfter(this.parts.journal.markers, this.#after))
  }

  protected forgetMarkers(): void {
    this.#markers = this.#leftAtByUnit = undefined
  }

  protected allows(acl: readonly Acl[], perms: number): boolean {
    const { skipAcl, anySaslUserId } = this.parts.options
    return skipAcl || isAllowed(acl, perms, this.args.identities, anySaslUserId)
  }

  protected text(bytes: Uint8Array): string {
    return utf8Decode(bytes, 0, bytes.length)
  }
}

export class HistoryView extends ReaderView<ReaderArgs> implements GroupView {
  readonly #before: StatZxid | undefined
  #stop: Placed | undefined

  /** @param before undefined for a page that has only the earlier state */
  constructor(parts: ViewParts, args: ReaderArgs, before: StatZxid | undefined) {
    super(parts, args, 0)
    this.#before = before
  }

  /** The marker at which this group's part of the history begins, unless building the page has found damage after it. */
  get stop(): Placed | undefined {
    const stop = this.#stop
    return stop !== undefined && stop.position.zxid > this.parts.journal.begin.zxid
      ? stop
      : undefined
  }

  get downToZxid(): Zxid | undefined {
    const before = this.#before
    if (before === undefined) return undefined
    const unit = this.parts.units.patterns.unitOf(this.args.path)
    this.#stop = this.markers.findLast(
      (it) =>
        it.position.zxid <= before &&
        (it.type === 'recovery' || (it.type === 'arrival' && it.unit === unit)),
    )
    return this.#stop?.position.zxid ?? 0
  }

  /** The gateway reads the present state from the unit's owner. */
  lists(): Place {
    return 'skip'
  }
}

export class StreamView extends ReaderView<StreamArgs> implements GroupView {
  readonly listedTop: Uint8Array | undefined
  hiddenUntil: Uint8Array | undefined
  #stop: Placed | undefined
  /** The node before which the listing has stopped. */
  #unlisted: string | undefined

  constructor(parts: ViewParts, args: StreamArgs) {
    super(parts, args, args.from.zxid)
    const { hiddenUntil, part } = args.listing ?? {}
    if (hiddenUntil !== undefined) this.hiddenUntil = utf8Encode(hiddenUntil)
    if (typeof part === 'object') this.listedTop = utf8Encode(part.unit)
  }

  get untilZxid(): Zxid | undefined {
    this.forgetMarkers()
    this.#stop = this.markers.find((marker) => this.#stopsAt(marker))
    return this.#stop && this.#stop.position.zxid - 1
  }

  lists(bytes: Uint8Array): Place {
    const { part } = this.args.listing!
    if (part === 'none') return 'stop'
    if (part !== 'served' && !part.mayListParent) return 'skip'
    if (part !== 'served') return this.parts.units.has(part.unit) ? 'node' : 'stop'
    const path = this.text(bytes)
    const place = this.#placeIfServed(path)
    if (place === 'stop') this.#unlisted = path
    return place
  }

  /** Call it in the event that has built the page. */
  describe(end: { zxid: StatZxid; index: number }, hasWalkEnded: boolean): StreamResult {
    const { journal } = this.parts
    const { departed } = this
    const isCaughtUp = end.index === 0 && end.zxid >= journal.end.zxid
    const hiddenUntil = hasWalkEnded
      ? this.args.listing?.hiddenUntil
      : this.hiddenUntil && this.text(this.hiddenUntil)
    if (isCaughtUp) return { departed, isCaughtUp, hiddenUntil, partEnd: this.#end(hasWalkEnded) }
    const stop = this.#stop
    const nextZxid = (): Zxid | undefined => {
      const next = journal.readAfter(end.zxid)
      return next.nextEntry() ? next.zxid : undefined
    }
    // An entry at which the page has stopped is in memory. If the page was full before it, the next page reports the marker.
    const isAtStop = stop !== undefined && journal.attempt(nextZxid) === stop.position.zxid
    return { departed, isCaughtUp, hiddenUntil, stop: isAtStop ? stop : undefined }
  }

  #stopsAt(marker: Placed): boolean {
    const { path, passed, removed } = this.args
    if (marker.type === 'recovery') return true
    if (passed === null) return marker.type === 'departure' && isAtOrBelow(path, marker.unit)
    if (marker.type === 'departure' || !isAtOrBelow(marker.unit, path)) return false
    const { from, changedAt, releasedAt } = marker
    return (passed[from] ?? 0) < (removed.includes(from) ? changedAt : releasedAt)
  }

  #placeIfServed(path: string): Place {
    if (this.#interruptedUnit() !== undefined) return 'stop'
    if (path === controlPath || this.args.listing!.hiddenUntil === endOfUnit(path)) return 'skip'
    return this.#unservedUnit(path) === undefined ? 'node' : 'stop'
  }

  #end(hasWalkEnded: boolean): StreamResult['partEnd'] {
    const { units } = this.parts
    const part = this.args.listing?.part ?? 'none'
    if (part === 'none') return undefined
    if (part !== 'served' && !units.has(part.unit)) return 'unserved'
    if (part !== 'served') return hasWalkEnded ? 'complete' : undefined
    const unit = this.#interruptedUnit() ?? this.#unservedUnit(this.#unlisted ?? '')
    if (unit === undefined) return hasWalkEnded ? 'complete' : undefined
    return this.args.passed === null ? 'unserved' : this.#unitsFrom(unit)
  }

  /** The root group keeps the top node of a unit that it does not serve. */
  #unitsFrom(unit: string): ListedUnit[] {
    const { tree } = this.parts.units
    const parent = unit.slice(0, unit.lastIndexOf('/')) || '/'
    const mayListParent = this.#mayReach(unit)
    const top = utf8Encode(parent)
    const after = utf8Encode(unit)
    const found = [{ unit, mayListParent }]
    let length = 0
    for (const node of tree.znodes.nodesAfter(top, after, (it) => it.length === top.length)) {
      const path = tree.znodes.pathText(node)
      length += path.length
      if (this.#unservedUnit(path) === undefined || length > nextUnitsLengthMax) break
      if (found.push({ unit: path, mayListParent }) === nextUnitsMax) break
    }
    return found
  }

  /** The unit within which the listing has stopped before, if another group has to continue it. */
  #interruptedUnit(): string | undefined {
    const { listed, hiddenUntil = listed } = this.args.listing!
    const unit = this.#unservedUnit(hiddenUntil)
    if (unit === undefined || hiddenUntil === endOfUnit(unit)) return undefined
    return this.#mayReach(unit) ? unit : undefined
  }

  /** Whether the reader may list each of the stream's nodes above the unit. A cursor does not prove that. */
  #mayReach(unit: string): boolean {
    const { tree } = this.parts.units
    for (let path = unit; path.length > this.args.path.length;) {
      path = path.slice(0, path.lastIndexOf('/')) || '/'
      const node = findNode(tree, path)
      if (node === absent || !this.allows(tree.acl(node), Perms.read)) return false
    }
    return true
  }

  #unservedUnit(path: string): string | undefined {
    const { units } = this.parts
    const unit = units.patterns.unitOf(path)
    return unit !== undefined && !units.has(unit) ? unit : undefined
  }
}
