/** Produces the encoded pages of streams. Its cache only saves work: a page means the same with and without it. */
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import { isSamePosition } from '../../change-journal/chunk.ts'
import type { ChangeSource } from './change-source.ts'
import type { Cursor } from './cursor.ts'
import type { CursorProblem } from './cursor-check.ts'
import { PageBuilder, type PageQuery } from './page-builder.ts'
import { PageWriter } from './page-writer.ts'
import { ReaderAccess } from './reader-access.ts'
import { StreamSignatures } from './stream-signatures.ts'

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

export class StreamPages {
  readonly signatures: StreamSignatures
  readonly #source: ChangeSource
  readonly #charge: (costBytes: number) => void
  readonly #out: PageWriter
  /** The last page, if no decision in it depended on the reader. Readers of the same changes ask for it one after another. */
  #shared: SharedPage | undefined

  constructor(source: ChangeSource, charge: (costBytes: number) => void) {
    this.signatures = new StreamSignatures(source.options.cursorSigner)
    this.#source = source
    this.#charge = charge
    this.#out = new PageWriter()
  }

  build(
    query: PageQuery,
    from: Cursor,
    identities: readonly Identity[],
  ): StreamPage | CursorProblem {
    const source = this.#source
    const access = new ReaderAccess(source, identities, query, from.zxid)
    const isGranted = from.zxid >= (access.bounds.grant?.zxid ?? 0)
    const isSharable = isGranted && query.view === undefined && from.listing === undefined
    if (isSharable && this.#isShared(query, from)) return this.#shared!.page
    const out = this.#out
    const { view } = query
    const builder = new PageBuilder({ source, query, cursor: from, access, out })
    this.#shared = undefined
    out.clear()
    const problem = builder.build()
    this.#charge(builder.costBytes)
    if (problem !== undefined) return problem
    const { flags, cursor } = builder
    // A gateway builds its own cursors from those of the groups.
    const signatures = view === undefined && this.signatures.isSigning ? this.signatures : undefined
    const page = { bytes: out.finish(flags, cursor, signatures), flags, count: out.count, cursor }
    // An empty page is cheap, and may have stopped at damage that a repeated request must find.
    this.#shared =
      isSharable && access.isCommon && page.count > 0
        ? { query, from, builtAtZxid: source.tree.position, page }
        : undefined
    if (view !== undefined) view.hiddenUntil = builder.hiddenUntil
    return page
  }

  #isShared({ path, scope }: PageQuery, from: Cursor): boolean {
    const shared = this.#shared
    if (shared?.builtAtZxid !== this.#source.tree.position) return false
    if (!isSamePosition(shared.from, from) || shared.from.index !== from.index) return false
    return shared.query.scope === scope && bytesEqual(shared.query.path, path)
  }
}
