/** The reply to getChildrenPage. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { childrenPageNamesMax } from '@quorate/protocol/client/large-tree-records'
import { statLength } from '@quorate/protocol/client/stat'
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Tree } from '@quorate/tree/tree'

/** A page ends with the name that takes it past this size. */
export const childrenPageBytesMax: number = 512 * 1024
/** A name in a page is sorted and copied, which costs as much as visiting this many nodes. */
export const visitsPerName = 16
/** Names are fetched in growing groups, so that long ones are not copied far beyond the end of the page. */
export const groupNames = 1024

/**
 * @param reader positioned after the request's path
 * @param shownNames if given, the other children are left out
 * @returns the reply's error code
 */
export function writeChildrenPage(
  tree: Tree,
  node: number,
  reader: JuteReader,
  out: JuteWriter,
  client: { visitCount: number },
  shownNames?: readonly string[],
): number {
  let after = reader.readBuffer() ?? undefined
  const limit = Math.min(reader.readInt(), childrenPageNamesMax)
  if (limit < 1) return ErrorCode.BadArguments
  const start = out.reserve(4)
  let count = 0
  let hasMore = false
  do {
    // One name beyond the limit shows whether there are more.
    const wanted = Math.min(limit + 1 - count, groupNames + count)
    const names = tree.znodes.childNames(node, after?.length === 0 ? undefined : after, wanted)
    for (const name of names) {
      if (shownNames?.includes(utf8Decode(name)) === false) continue
      hasMore = count === limit || out.position - start > childrenPageBytesMax
      if (hasMore) break
      out.writeBuffer(name)
      count++
    }
    after = names[wanted - 1]
  } while (!hasMore && after !== undefined)
  client.visitCount += count * visitsPerName
  writeInt32(out.bytes, start, count)
  out.writeBoolean(hasMore)
  const statAt = out.reserve(statLength)
  tree.writeStat(node, out.bytes, statAt)
  return ErrorCode.Ok
}
