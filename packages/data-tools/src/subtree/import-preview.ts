/** Compares an import with the tree, without changing anything. */
import { isDeepStrictEqual } from 'node:util'
import { unless } from '@quorate/client/zookeeper-error'
import { parentOf } from '@quorate/protocol/client/path-relations'
import type { Client, ExportedNode } from './export-format.ts'
import type { SubtreeImport } from './subtree-import.ts'

export interface ImportPreview {
  readonly created: string[]
  /** The existing nodes that differ from the file. */
  readonly different: { readonly path: string; readonly note: string }[]
  unchangedCount: number
  /** The new nodes for which the file has no ACL, so that they are open to everyone. */
  openCount: number
  valueBytes: number
}

const readsInFlightMax = 32

export async function previewImport(zk: Client, subtree: SubtreeImport): Promise<ImportPreview> {
  const preview: ImportPreview = {
    created: [],
    different: [],
    unchangedCount: 0,
    openCount: 0,
    valueBytes: 0,
  }
  const missing = new Set<string>()
  const compare = async (node: ExportedNode): Promise<void> => {
    const { path } = node
    const difference = missing.has(parentOf(path)) ? 'missing' : await differenceOf(zk, node)
    preview.valueBytes += node.data?.length ?? 0
    if (difference === undefined) preview.unchangedCount++
    else if (difference !== 'missing') preview.different.push({ path, note: difference })
    else {
      missing.add(path)
      preview.created.push(path)
      if (node.acl === undefined) preview.openCount++
    }
  }
  const batch: ExportedNode[] = []
  for (const node of subtree.nodes())
    if (batch.push(node) === readsInFlightMax) await Promise.all(batch.splice(0).map(compare))
  await Promise.all(batch.map(compare))
  return preview
}

async function differenceOf(zk: Client, node: ExportedNode): Promise<string | undefined> {
  const { path, data, acl } = node
  const stat = await unless(zk.exists(path), 'NoAuth')
  if (stat === null) return 'missing'
  const [value, secured] = await Promise.all([
    unless(zk.get(path), 'NoAuth', 'NoNode'),
    unless(zk.getAcl(path), 'NoAuth', 'NoNode'),
  ])
  if (value === undefined) return 'not readable'
  const isSameValue = value && data ? Buffer.compare(value, data) === 0 : value === data
  const isSameAcl = acl === undefined || isDeepStrictEqual(secured?.acl, acl)
  if (isSameValue) return isSameAcl ? undefined : 'ACL'
  return isSameAcl ? 'value' : 'value and ACL'
}
