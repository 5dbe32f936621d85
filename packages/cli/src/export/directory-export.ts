/** Selects the nodes that an export to a directory holds: those that `quorate apply` manages, without recipes' own nodes. */
import type { Reporter } from '@quorate/data-tools/reporting'
import { DirectorySize } from '@quorate/data-tools/subtree/directory-format'
import type { NodeTree } from '@quorate/data-tools/subtree/directory-writer'
import type { Client, ExportedNode } from '@quorate/data-tools/subtree/export-format'
import { type ExportOptions, readExport } from '@quorate/data-tools/subtree/export-subtree'
import { nameOf, parentOf } from '@quorate/protocol/client/path-relations'
import { counted } from '@quorate/protocol/platform/message-parts'
import { type ListedChild, recipeNodesAmong } from '@quorate/recipes/foundation/recipe-nodes'

interface ReadTree extends ExportedNode {
  readonly children: ReadTree[]
}

/** @throws SubtreeError */
export async function readForDirectory(
  zk: Client,
  options: ExportOptions,
  reporter: Omit<Reporter, 'say'>,
): Promise<NodeTree> {
  const size = new DirectorySize(options.root)
  const treeByPath = new Map<string, ReadTree>()
  await readExport(zk, { ...options, readsAcls: false }, reporter, (node) => {
    size.addNode(node.path, node.data?.length ?? 0)
    const tree = { ...node, children: [] }
    if (node.path !== options.root) treeByPath.get(parentOf(node.path))!.children.push(tree)
    treeByPath.set(node.path, tree)
  })
  const root = withoutRecipeNodes(treeByPath.get(options.root)!)
  const leftOutCount = treeByPath.size - nodeCountOf(root)
  if (leftOutCount > 0) reporter.warn(`Left out ${counted(leftOutCount, 'recipe node')}.`)
  return root
}

export function nodeCountOf({ children }: NodeTree): number {
  return children.reduce((count, child) => count + nodeCountOf(child), 1)
}

function withoutRecipeNodes({ path, data, children }: ReadTree): NodeTree {
  const ownNames = recipeNodesAmong(children.map(listedChildOf))
  const kept = children.flatMap((child) => {
    if (ownNames.has(nameOf(child.path))) return []
    const tree = withoutRecipeNodes(child)
    return child.type === 'container' && tree.children.length === 0 ? [] : [tree]
  })
  return { path, data, children: kept }
}

/** A container is judged by what it holds, because `config` creates the missing parents of a configuration as containers. */
function listedChildOf({ path, type, data, version = 0, children }: ReadTree): ListedChild {
  return {
    name: nameOf(path),
    type: type === 'container' ? 'persistent' : type,
    data,
    version,
    childNames: children.map((child) => nameOf(child.path)),
  }
}
