/** Finds text in the names and values of a subtree. */
import { childPath } from '@quorate/client/nodes/subtree'
import type { SearchMatch, SearchQuery, SearchResult } from '../contract/search.ts'
import type { UserClient } from '../users/user-client.ts'
import { bufferOf, ifReadable } from './node-json.ts'
import { filterNames } from './sliced-names.ts'
import { type ScanLimits, SubtreeScan } from './subtree-scan.ts'

const excerptMargin = 40

export async function search(
  zk: UserClient,
  { path: root = '/', text, in: scope = 'names', limit = 100 }: SearchQuery,
  limits?: ScanLimits,
): Promise<SearchResult> {
  const pattern = new RegExp(text.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`), 'iu')
  const matchesByPath = new Map<string, SearchMatch>()
  const add = (match: SearchMatch): void => {
    if (!matchesByPath.has(match.path)) matchesByPath.set(match.path, match)
  }
  const scan = new SubtreeScan(
    zk,
    {
      isFull: () => matchesByPath.size > limit,
      async children(parent, names) {
        if (scope === 'values') return
        for (const name of (await filterNames(names, text)).slice(0, limit + 1))
          add({ path: childPath(parent, name), in: 'name', excerpt: null })
      },
      async nodes(nodes) {
        if (scope === 'names') return
        const paths = nodes.filter(({ stat }) => stat.dataLength > 0).map(({ path }) => path)
        const values = await Promise.all(paths.map((path) => ifReadable(zk.get(path))))
        for (const [index, value] of values.entries()) {
          const excerpt = value && excerptOf(bufferOf(value).toString(), pattern)
          if (excerpt) add({ path: paths[index]!, in: 'value', excerpt })
        }
      },
    },
    limits,
  )
  const result = await scan.run(root)
  return { ...result, matches: [...matchesByPath.values()].slice(0, limit) }
}

function excerptOf(text: string, pattern: RegExp): string | undefined {
  const match = pattern.exec(text)
  if (match === null) return undefined
  const start = Math.max(0, match.index - excerptMargin)
  // A slice alone would keep the whole value in memory.
  return Buffer.from(text.slice(start, match.index + match[0].length + excerptMargin)).toString()
}
