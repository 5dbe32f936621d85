/**
 * Reads the groups' journals for one connection, and follows units from one journal to the next.
 *
 * 1. A page with changes of a unit that has left since is used only once the groups that have had the unit have reported the nodes'
 *    latest ACLs. If one of them no longer knows, the page counts as expired. If one was recovered while it had the unit, it is foreign.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import { forgottenBoundsOf } from '@quorate/replica/access/forgotten-paths'
import { type PastBounds, pastBoundsOf } from '@quorate/replica/access/past-bounds'
import type { LatestNode } from '@quorate/replica/change-streams/serving/change-source'
import type {
  ArrivalMarker,
  ChangeQueries,
  DepartedNodes,
  Placed,
  ReaderArgs,
} from '../../model/change-queries.ts'
import { nodeKey } from '../../model/change-queries.ts'
import type { Outcome } from '../../model/commands.ts'
import { isGroupKnown, isGroupRemoved } from '../../model/owners.ts'
import { type GroupId, rootGroup, type StatZxid } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'

/** Takes the place of a ChangeStatus if the group's replica has no journal. */
export const unsupported = -1

/** A number is a ChangeStatus other than `ok`, or {@link unsupported}. */
export type Answer<Value> = Value | number

type Result<Name extends keyof ChangeQueries> = ChangeQueries[Name]['result'] & {
  readonly payload: Uint8Array
}

/** How many units are traced at once for one page. */
const traceCountMax = 32
const noPayload = new Uint8Array(0)

export class GroupJournals {
  readonly #session: ClientSession

  constructor(session: ClientSession) {
    this.#session = session
  }

  /** Makes one attempt. */
  *ask<Name extends keyof ChangeQueries>(
    group: GroupId,
    name: Name,
    args: ChangeQueries[Name]['args'],
  ): Task<Answer<Result<Name>>> {
    const { tasks, shared } = this.#session
    if (isGroupRemoved(shared.placement, group)) return ChangeStatus.expired
    if (!isGroupKnown(shared.placement, group) || shared.changeFeeds.isDown(group))
      return ChangeStatus.later
    if (shared.changeFeeds.isUnsupported(group)) return unsupported
    const outcome = yield* tasks.wait<Outcome<Name>>((done) =>
      shared.groups.call(group, name, args, done, { isUnordered: true }),
    )
    if (!outcome.ok) return outcome.refusal === 'invalid' ? unsupported : ChangeStatus.later
    return { ...outcome.value, payload: outcome.payload ?? noPayload }
  }

  /** Asks for a page until it takes account of the reader's present grants, and of all ACLs that have changed in other groups. */
  *read<Name extends 'readChanges' | 'readHistory' | 'readSubtreeHistory'>(
    group: GroupId,
    name: Name,
    args: Omit<ChangeQueries[Name]['args'], 'identities' | 'acls' | 'latestByPath'>,
  ): Task<Answer<Result<Name>>> {
    const { tasks, identities, shared } = this.#session
    const acls: Record<string, readonly Acl[]> = {}
    const latestByPath: Record<string, LatestNode> = {}
    const traced = new Set<string>()
    const knownCount = (): number => Object.keys(acls).length + Object.keys(latestByPath).length
    const { from } = args as Partial<ChangeQueries['readChanges']['args']>
    const currentBounds = (): PastBounds => ({
      ...pastBoundsOf(shared.accessPolicy(), identities, args.path, group),
      forgotten: forgottenBoundsOf(shared.forgotten(), args.path, group, from?.zxid),
    })
    for (;;) {
      const policy = shared.accessPolicy()
      const bounds = currentBounds()
      const all = { ...args, identities, acls, latestByPath, bounds } as ChangeQueries[Name]['args']
      const result = yield* this.ask(group, name, all)
      if (typeof result === 'number') return result
      // The page may have changes that were made after the reader lost its grant. Most edits of the rules concern other readers.
      const isEdited = shared.accessPolicy() !== policy
      if (isEdited && JSON.stringify(currentBounds()) !== JSON.stringify(bounds)) continue
      const countBefore = knownCount()
      const open = result.departed.filter(({ nodes }) =>
        nodes.some((it) => !traced.has(nodeKey(it))),
      )
      for (let at = 0; at < open.length; at += traceCountMax) {
        const some = open.slice(at, at + traceCountMax)
        for (const found of yield* tasks.all(
          some.map((it) => this.#latestAcls(group, it, latestByPath)),
        )) {
          if (typeof found === 'number') return found
          Object.assign(acls, found)
        }
      }
      if (knownCount() === countBefore) return result
      for (const { nodes } of open) for (const node of nodes) traced.add(nodeKey(node))
    }
  }

  /** The first arrival of the unit in the group that follows a position of the group `from`. */
  *findArrival(
    group: GroupId,
    { unit, from, after }: { unit: string; from: GroupId; after: StatZxid },
  ): Task<Answer<Placed<ArrivalMarker>>> {
    const trace = yield* this.ask(group, 'traceUnit', { unit, after, nodes: [] })
    if (typeof trace === 'number') return trace
    const found = arrivalsOf(trace).find((it) => it.from === from && it.releasedAt > after)
    return found ?? statusOfMissing(trace)
  }

  /** @returns a ChangeStatus */
  *checkLayout(layoutId: number, groups: readonly GroupId[]): Task<number> {
    const { lanes, shared } = this.#session
    const isKnown = (): boolean => {
      const { layout } = shared.placement
      if (layout === undefined || (layout.id ?? 0) !== layoutId) return false
      return groups.every((group) => group < layout.nextGroupId)
    }
    if (isKnown()) return ChangeStatus.ok
    if (!(yield* lanes.barrier(rootGroup))) return ChangeStatus.later
    return isKnown() ? ChangeStatus.ok : ChangeStatus.foreign
  }

  /** Asks each group that has had the unit since it left `first`. One answer covers all of a group's stays so far. */
  *#latestAcls(
    first: GroupId,
    departed: DepartedNodes,
    latestByPath: Record<string, LatestNode>,
  ): Task<Answer<ReaderArgs['acls']>> {
    const acls = {}
    const coveredByGroup = new Map<GroupId, StatZxid>()
    const stays = [{ group: first, after: departed.after }]
    for (let stay = stays.shift(); stay !== undefined; stay = stays.shift()) {
      const { group, after } = stay
      if ((coveredByGroup.get(group) ?? -1) >= after) continue
      const trace = yield* this.ask(group, 'traceUnit', { ...departed, after })
      if (typeof trace === 'number') return trace
      const arrivals = arrivalsOf(trace)
      const isFirst = coveredByGroup.size === 0
      const isRetained = isFirst
        ? trace.markers.length > 0
        : arrivals.some(({ releasedAt }) => releasedAt === after)
      if (!isRetained) return statusOfMissing(trace)
      let isHere = isFirst
      for (const { type } of trace.markers) {
        if (type === 'recovery' && isHere) return ChangeStatus.foreign
        isHere = type === 'arrival'
      }
      Object.assign(acls, trace.acls)
      for (const [path, node] of Object.entries(trace.latestByPath))
        if (node.zxid >= (latestByPath[path]?.zxid ?? 0)) latestByPath[path] = node
      coveredByGroup.set(group, arrivals.at(-1)?.releasedAt ?? after)
      for (const marker of trace.markers)
        if (marker.type === 'departure')
          stays.push({ group: marker.to, after: marker.position.zxid })
      stays.sort((a, b) => a.after - b.after)
    }
    return acls
  }
}

export function statusOfMissing({ mayGrow }: { readonly mayGrow: boolean }): number {
  return mayGrow ? ChangeStatus.later : ChangeStatus.expired
}

function arrivalsOf({ markers }: Result<'traceUnit'>): Placed<ArrivalMarker>[] {
  return markers.filter((marker) => marker.type === 'arrival')
}
