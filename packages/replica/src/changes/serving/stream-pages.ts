/** Produces the encoded pages of streams. Its two caches only save work: a page means the same with and without them. */
import { bytesEqual, type Zxid } from '@quorate/protocol'
import type { Identity } from '@quorate/tree'
import { isSamePosition } from '../../journal/chunk.ts'
import type { ChangeSource } from './change-source.ts'
import { type Cursor, encodeCursor } from './cursor.ts'
import { type CursorProblem, PageBuilder, type PageQuery } from './page-builder.ts'
import { PageWriter } from './page-writer.ts'
import { ReaderAccess } from './reader-access.ts'

export interface StreamPage {
  /** An encoded ChangePage, valid until the next one is built. */
  readonly bytes: Uint8Array
  readonly flags: number
  readonly count: number
  readonly cursor: Cursor
}

interface SharedPage {
  readonly query: PageQuery
  readonly from: Cursor
  /** The tree's position when the page was built. */
  readonly builtAtZxid: Zxid
  readonly page: StreamPage
}

/** The memory for the progress of listings through hidden nodes. The oldest is forgotten first, and its listing repeats some work. */
const hiddenBytesMax = 4 * 1_048_576
const hiddenEntryBytes = 256

export class StreamPages {
  readonly #source: ChangeSource
  readonly #charge: (costBytes: number) => void
  readonly #out: PageWriter
  /** The last page, if no decision in it depended on the reader. Readers of the same changes ask for it one after another. */
  #shared: SharedPage | undefined
  /** `PageBuilder.hiddenUntil` by cursor and identities. The cursor itself must not carry that path. */
  readonly #hiddenByKey = new Map<string, Uint8Array>()
  #hiddenBytes = 0

  constructor(source: ChangeSource, charge: (costBytes: number) => void) {
    this.#source = source
    this.#charge = charge
    this.#out = new PageWriter(source.options.platform)
  }

  build(
    query: PageQuery,
    from: Cursor,
    identities: readonly Identity[],
  ): StreamPage | CursorProblem {
    const source = this.#source
    const isSharable = query.view === undefined && from.listing === undefined
    if (isSharable && this.#isShared(query, from)) return this.#shared!.page
    const out = this.#out
    const access = new ReaderAccess(source, identities, query.view)
    const { view } = query
    const hiddenUntil = view === undefined ? this.#takeHidden(from, identities) : view.hiddenUntil
    const builder = new PageBuilder({ source, query, cursor: from, hiddenUntil, access, out })
    out.clear()
    const problem = builder.build()
    this.#charge(builder.costBytes)
    if (problem !== undefined) return problem
    const { flags, cursor } = builder
    const page = { bytes: out.finish(flags, cursor), flags, count: out.count, cursor }
    // An empty page is cheap, and may have stopped at damage that a repeated request must find.
    this.#shared =
      isSharable && access.isCommon && page.count > 0
        ? { query, from, builtAtZxid: source.tree.position, page }
        : undefined
    if (view !== undefined) view.hiddenUntil = builder.hiddenUntil
    else if (builder.hiddenUntil !== undefined)
      this.#keepHidden(cursor, identities, builder.hiddenUntil)
    return page
  }

  #isShared({ path, scope }: PageQuery, from: Cursor): boolean {
    const shared = this.#shared
    if (shared?.builtAtZxid !== this.#source.tree.position) return false
    if (!isSamePosition(shared.from, from) || shared.from.index !== from.index) return false
    return shared.query.scope === scope && bytesEqual(shared.query.path, path)
  }

  #takeHidden(cursor: Cursor, identities: readonly Identity[]): Uint8Array | undefined {
    if (cursor.listing === undefined || this.#hiddenByKey.size === 0) return undefined
    return this.#removeHidden(keyOf(cursor, identities))
  }

  #keepHidden(cursor: Cursor, identities: readonly Identity[], path: Uint8Array): void {
    const key = keyOf(cursor, identities)
    this.#removeHidden(key)
    for (const oldest of this.#hiddenByKey.keys()) {
      if (this.#hiddenBytes < hiddenBytesMax) break
      this.#removeHidden(oldest)
    }
    this.#hiddenByKey.set(key, path)
    this.#hiddenBytes += hiddenEntryBytes + key.length + path.length
  }

  #removeHidden(key: string): Uint8Array | undefined {
    const path = this.#hiddenByKey.get(key)
    this.#hiddenByKey.delete(key)
    if (path !== undefined) this.#hiddenBytes -= hiddenEntryBytes + key.length + path.length
    return path
  }
}

function keyOf(cursor: Cursor, identities: readonly Identity[]): string {
  return encodeCursor(cursor).join() + JSON.stringify(identities)
}
