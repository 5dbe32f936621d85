/** Answers a gateway's queries about changes with the replica's own pages. */
import type { Acl } from '@quorate/protocol/client/acl'
import { ChangePageFlag, ChangeStatus } from '@quorate/protocol/client/change-records'
import { emptySubtreePage, subtreePage } from '@quorate/protocol/client/subtree-records'
import { buffer, byte, encode, record, zxid } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { GroupService } from '@quorate/replica/group/group-service'
import type { ChangeService } from '@quorate/replica/change-streams/serving/change-service'
import type { LatestNode } from '@quorate/replica/change-streams/serving/change-source'
import {
  cursorAt,
  encodeCursor,
  encodeHistoryCursor,
  listingOf,
  readCursor,
  readHistoryCursor,
} from '@quorate/replica/change-streams/serving/cursor'
import { latestNode } from '@quorate/replica/change-streams/serving/reader-access'
import { stampedAt } from '@quorate/replica/change-streams/serving/stamp'
import { refused } from '../../channel/call-codec.ts'
import { type ChangeQueries, nodeKey } from '../../model/change-queries.ts'
import type { Outcome } from '../../model/commands.ts'
import { overlaps } from '../../model/owners.ts'
import { copyOf } from '../../rules/control-keys.ts'
import { type QueryTable, succeeded } from '../queries/query-table.ts'
import { HistoryView, StreamView, type ViewParts } from './group-views.ts'
import { markersAfter } from './markers.ts'

export interface ChangeQueryParts extends ViewParts {
  readonly service: GroupService
  readonly changes: ChangeService
}

type Answer<Name extends keyof ChangeQueries> = (outcome: Outcome<Name>) => void

const notServed = refused('stale', 'This replica does not serve the path.')
/** The start of a `ChangePage`. */
const changePageHead = record({ status: byte, flags: byte, zxid, cursor: buffer })
const readerArgs = {
  path: 'string',
  identities: 'object',
  acls: 'object',
  latestByPath: 'object',
} as const

export function changeQueries(
  parts: ChangeQueryParts,
): QueryTable<Exclude<keyof ChangeQueries, 'awaitChanges'>> {
  const { units, journal, service } = parts
  return {
    changePosition: {
      takes: { path: 'string' },
      run: ({ path, withDeletes }) =>
        units.patterns.unitOf(path) === undefined || units.serves(path)
          ? succeeded({
              position: { ...stampedAt(journal), index: 0 },
              ...(withDeletes === true && { deletes: journal.deleteRuns() }),
            })
          : notServed,
    },
    readChanges: {
      takes: {
        ...readerArgs,
        scope: 'number',
        from: 'object',
        listing: 'object',
        passed: 'object',
        removed: 'object',
      },
      run: (args, answer) => {
        readChanges(parts, args, answer)
        return undefined
      },
    },
    readHistory: {
      takes: { ...readerArgs, before: 'object', limit: 'number', stateBefore: 'number' },
      run: (args, answer) => {
        if (args.before === null && args.stateBefore === 0 && !units.serves(args.path))
          return notServed
        readHistory(parts, args, answer)
        return undefined
      },
    },
    readSubtreeHistory: {
      takes: { ...readerArgs, before: 'object', sinceMs: 'number' },
      run: (args, answer) => {
        if (isFirstPage(args)) service.barrier(() => readSubtreeHistory(parts, args, answer))
        else readSubtreeHistory(parts, args, answer)
        return undefined
      },
    },
    traceUnit: {
      takes: { unit: 'string', after: 'number', nodes: 'object' },
      run: (args, answer) => {
        service.barrier(() => answer(succeeded(trace(parts, args))))
        return undefined
      },
    },
  }
}

function readChanges(
  parts: ChangeQueryParts,
  args: ChangeQueries['readChanges']['args'],
  answer: Answer<'readChanges'>,
): void {
  const { begin } = parts.journal
  const { from, identities } = args
  const scope = { path: utf8Encode(args.path), scope: args.scope }
  const listing = args.listing && listingOf(scope, utf8Encode(args.listing.listed))
  const position = from.zxid === 0 && begin.zxid === 0 ? stampedAt(parts.journal, 0) : from
  const cursor = encodeCursor(cursorAt(position, listing ?? undefined, from.index))
  const view = new StreamView(parts, args)
  const push = (payload: Uint8Array): void => {
    const head = changePageHead.decode(new JuteReader(payload))
    if ((head.flags & ChangePageFlag.pending) !== 0) return
    const value =
      head.status === ChangeStatus.ok
        ? view.describe(readCursor(head.cursor!)!, (head.flags & ChangePageFlag.endsListing) !== 0)
        : { departed: [], isCaughtUp: false }
    answer({ ...succeeded(value), payload })
  }
  const request = { ...scope, reader: { identities }, lists: false, waits: false, cursor, view }
  push(parts.changes.read({ ...request, push }))
}

function readHistory(
  parts: ChangeQueryParts,
  args: ChangeQueries['readHistory']['args'],
  answer: Answer<'readHistory'>,
): void {
  const { journal } = parts
  const { identities, limit, stateBefore } = args
  // The first page starts at the present even if it has to wait, because the unit may leave meanwhile.
  const position = stampedAt(journal, (stateBefore === 0 ? journal.end : journal.begin).zxid)
  const before =
    args.before === null
      ? encodeHistoryCursor({ ...position, index: 0, oldestZxid: stateBefore })
      : Uint8Array.from(args.before)
  const beforeZxid = stateBefore === 0 ? (readHistoryCursor(before)?.zxid ?? 0) : undefined
  const view = new HistoryView(parts, args, beforeZxid)
  const path = utf8Encode(args.path)
  parts.changes.history({ reader: { identities }, path, before, limit, view }, (payload) =>
    answer({ ...succeeded({ departed: view.departed, stop: view.stop }), payload }),
  )
}

function readSubtreeHistory(
  parts: ChangeQueryParts,
  args: ChangeQueries['readSubtreeHistory']['args'],
  answer: Answer<'readSubtreeHistory'>,
): void {
  const { identities, sinceMs, before, wanted } = args
  const view = new HistoryView(parts, args, undefined)
  const query = {
    reader: { identities },
    path: utf8Encode(args.path),
    before: before && Uint8Array.from(before),
    beginsEmpty: parts.options.group?.isRoot === false,
  }
  parts.changes.subtreeHistory({ ...query, sinceMs, wanted, view }, (page) => {
    const leftAtMsByGroup = new Map<number, number>()
    let payload = page
    for (const marker of isFirstPage(args) ? markersAfter(parts.journal.markers, 0) : []) {
      if (marker.timeMs <= sinceMs) continue
      if (marker.type === 'recovery')
        payload = encode(subtreePage, emptySubtreePage(ChangeStatus.expired, marker.timeMs))
      else if (marker.type === 'arrival' && overlaps(marker.unit, args.path))
        leftAtMsByGroup.set(marker.from, marker.timeMs)
    }
    const groups = Array.from(leftAtMsByGroup, ([id, leftAtMs]) => ({ id, leftAtMs }))
    answer({ ...succeeded({ departed: view.departed, groups }), payload })
  })
}

function isFirstPage({ before, wanted }: ChangeQueries['readSubtreeHistory']['args']): boolean {
  return before === null && !wanted?.length
}

function trace(
  { units, journal, changes }: ChangeQueryParts,
  { unit, after, nodes }: ChangeQueries['traceUnit']['args'],
): ChangeQueries['traceUnit']['result'] {
  const { tree } = units
  const acls: Record<string, readonly Acl[]> = {}
  const latestByPath: Record<string, LatestNode> = {}
  for (const id of nodes) {
    const path = utf8Encode(id.path)
    const latest: LatestNode | undefined = units.has(unit)
      ? latestNode({ tree, journal }, path, 0, path.length)
      : journal.lastNodeAt(path, 0, path.length)
    if (latest !== undefined) latestByPath[id.path] = latest
    const acl =
      latest?.czxid === id.czxid && latest.aversion
        ? latest.acl
        : journal.deletedAclOf(path, 0, path.length, id.czxid)
    if (acl !== undefined) acls[nodeKey(id)] = acl
  }
  const markers = markersAfter(journal.markers, after).filter(
    (it) => it.unit === unit || it.type === 'recovery',
  )
  // The seal precedes the release, so a copy that is not sealed has been activated.
  return {
    markers,
    acls,
    latestByPath,
    mayGrow: copyOf(tree, unit)?.state === 'sealed' || changes.mayFillGap,
  }
}
