/** The JSON that `quorate watch --exec` gives its command. It has no versions or times, so equal content gives equal text. */
import { ZooKeeperError } from '@quorate/client'
import { dataFields } from '@quorate/client/node/json-fields'
import { childPath } from '@quorate/client/nodes/subtree'
import type { Cache } from '@quorate/recipes/cache/cache'

export type SubtreeCache = Cache<Uint8Array | null>

/**
 * `{ "path", "value" or "valueBase64", "children": { name: node, … } }`. A missing root has `"exists": false`.
 * @throws ZooKeeperError NoAuth for a node that the client may not read, unless such nodes are to be left out
 */
export function subtreeJson(copy: SubtreeCache, skipsUnreadable: boolean): string {
  const nodeAt = (path: string): object | undefined => {
    const node = copy.node(path)
    if (node === undefined && skipsUnreadable && path !== copy.path) return undefined
    if (node === undefined) throw new ZooKeeperError('NoAuth', { path })
    const names = copy.children(path).toSorted()
    const children = Object.fromEntries(names.map((name) => [name, nodeAt(childPath(path, name))]))
    return { path, ...dataFields(node.value, 'value'), children }
  }
  const missing = { path: copy.path, exists: false, value: null, children: {} }
  return `${JSON.stringify(copy.size === 0 ? missing : nodeAt(copy.path))}\n`
}
