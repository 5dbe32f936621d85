/** Joins the pages of several groups into one page for the client, and gives each change a cursor that covers all groups. */
import {
  type ChangePage,
  ChangePageFlag,
  type ChangeRecord,
  ChangeStatus,
} from '@quorate/protocol/client/change-records'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { changeLimitDefaults } from '@quorate/replica/change-streams/serving/change-source'
import { readCursor } from '@quorate/replica/change-streams/serving/cursor'
import type { CursorSigner } from '@quorate/replica/change-streams/serving/cursor-signer'
import { signedHead } from '@quorate/replica/change-streams/serving/past-guard'
import { groupBeginning, type GroupPosition } from '../../model/change-queries.ts'
import type { GroupId, StatZxid } from '../../model/records.ts'
import type { GatewayOptions } from '../gateway-parts.ts'
import {
  beginCursor,
  encodeStreamCursor,
  reachOf,
  type StreamCursor,
  type WithLayout,
  writePosition,
} from './cursors.ts'
import type { Subject } from './subject.ts'

interface Part {
  readonly group: GroupId
  readonly before: StreamCursor
  readonly changes: readonly ChangeRecord[]
}

export class JoinedPage {
  /** Bits of ChangePageFlag. */
  flags = 0
  readonly #bytesMax: number
  readonly #signer: CursorSigner | undefined
  readonly #parts: Part[] = []
  #lengthBytes = 0

  constructor({
    changeLimits,
    cursorSigner,
  }: Pick<GatewayOptions, 'changeLimits' | 'cursorSigner'>) {
    this.#bytesMax = changeLimits?.pageBytes ?? changeLimitDefaults.pageBytes
    this.#signer = cursorSigner
  }

  get isFull(): boolean {
    return this.#lengthBytes >= this.#bytesMax
  }

  /** Whether the client must be sent the page. */
  get hasNews(): boolean {
    return this.#parts.length > 0 || (this.flags & ChangePageFlag.endsListing) !== 0
  }

  /** The newest change of each part. */
  get shown(): (readonly [GroupId, StatZxid])[] {
    return this.#parts.map(({ group, changes }) => [group, changes.at(-1)!.zxid])
  }

  /** @returns the cursor after the group's page */
  add(group: GroupId, before: StreamCursor, page: ChangePage, lengthBytes: number): StreamCursor {
    const { changes } = page
    const { zxid, digestHigh, digestLow, index } = readCursor(page.cursor!)!
    const positions = new Map(before.positions).set(group, { zxid, digestHigh, digestLow, index })
    if (changes.length === 0) return { ...before, positions }
    this.#parts.push({ group, before, changes })
    this.#lengthBytes += lengthBytes
    const path = readCursor(changes.at(-1)!.cursorSuffix!)!.listing?.path
    return { positions, listed: path && utf8Decode(path, 0, path.length) }
  }

  /** @param end the cursor after the page */
  finish(subject: Subject, end: WithLayout<StreamCursor>): ChangePage {
    const [only] = end.positions.values()
    return {
      status: ChangeStatus.ok,
      flags: this.flags,
      zxid: subject.isAboveUnits ? -1 : only!.zxid,
      cursor: encodeStreamCursor(subject, end, signedHead(this.#signer, reachOf(subject, end))),
      ...(this.#parts.length === 0
        ? { cursorPrefix: null, changes: [] }
        : this.#changes(subject, end.layoutId)),
    }
  }

  /** The positions that are the same for all changes go into the prefix. So does the signature, for which the first change's are the floors. */
  #changes(subject: Subject, layoutId: number): Pick<ChangePage, 'cursorPrefix' | 'changes'> {
    const parts = this.#parts
    const { positions: first, listed } = parts[0]!.before
    const moving = new Set(parts.map(({ group }) => group))
    for (const [group, position] of parts.at(-1)!.before.positions)
      if (position.zxid !== first.get(group)?.zxid) moving.add(group)
    const fixed = [...first].filter(([group]) => !moving.has(group))
    const count = fixed.length + moving.size
    const floors = new Map(fixed)
    const firstOwn = readCursor(parts[0]!.changes[0]!.cursorSuffix!)!
    for (const each of moving) floors.set(each, positionIn(each, parts[0]!, firstOwn))
    const head = signedHead(this.#signer, reachOf(subject, { layoutId, positions: floors }), moving)
    const prefix = beginCursor(subject, { layoutId, isListing: listed !== undefined, count }, head)
    for (const [group, position] of fixed) writePosition(prefix, group, position)
    // A suffix is a view of this buffer, or of one that it has outgrown.
    const suffixes = new JuteWriter()
    const withSuffix = (part: Part, change: ChangeRecord): ChangeRecord => {
      const start = suffixes.position
      const own = readCursor(change.cursorSuffix!)!
      for (const each of moving) writePosition(suffixes, each, positionIn(each, part, own))
      if (own.listing !== undefined) suffixes.writeBuffer(own.listing.path)
      return { ...change, cursorSuffix: suffixes.bytes.subarray(start, suffixes.position) }
    }
    const changes = parts.flatMap((part) => part.changes.map((it) => withSuffix(part, it)))
    return { cursorPrefix: prefix.written(), changes }
  }
}

/** The position of a group in the cursor of a change. @param own the position after the change in the part's group */
function positionIn(group: GroupId, part: Part, own: GroupPosition): GroupPosition {
  return group === part.group ? own : (part.before.positions.get(group) ?? groupBeginning)
}
