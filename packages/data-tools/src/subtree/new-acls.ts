/**
 * Chooses the ACL of a new node for which neither the user nor the source names one. ZooKeeper would leave it open to all.
 *
 * 1. The node gets its parent's ACL.
 * 2. If that lets everybody read, while siblings have values that not everybody may read, the new node may be a secret too. It gets the
 *    ACL that all siblings with values share. If they differ, nothing shows which is meant, and the user must name one.
 */
import { isDeepStrictEqual } from 'node:util'
import { type Acl, openAcl, Perms } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { isAtOrBelow, parentOf } from '@quorate/protocol/client/path-relations'
import { openPermsOf } from '@quorate/tree/acl/acl-check'
import { isMasked } from '../undo/interim-acl.ts'
import type { ApplySource } from './apply-source.ts'
import type { LiveTree, SeenNode } from './live-tree.ts'

export type NewAcl =
  | { readonly acl: readonly Acl[]; readonly isParents: boolean; readonly doubt?: undefined }
  /** Why none can be chosen. */
  | { readonly acl?: undefined; readonly isParents?: undefined; readonly doubt: string }

/** A Quorate leader replaces it with the parent's ACL, including the hashes that this client may not see. */
const copiedAcl: readonly Acl[] = [{ perms: 0, id: { scheme: 'ancestor', id: '1:0' } }]

export class NewAcls {
  readonly #live: LiveTree
  readonly #siblingsByParent = new Map<string, readonly SeenNode[]>()
  readonly #choiceByParent = new Map<string, NewAcl>()

  constructor(live: LiveTree) {
    this.#live = live
  }

  /** Reads the siblings of the new nodes. Those of the root belong to other applications, and say nothing about it. */
  async readSiblings({ root, isParentByPath }: ApplySource): Promise<void> {
    const live = this.#live
    const newPaths = isParentByPath.keys().filter((path) => live.get(path) === undefined)
    const parents = [...new Set(newPaths.map(parentOf))].filter(
      (path) => isAtOrBelow(path, root) && isPublic(live.get(path)),
    )
    const listings = [...(await live.list(parents))].map(
      ([parent, names]) => [parent, names.map((name) => childPath(parent, name))] as const,
    )
    await live.read(listings.flatMap(([, paths]) => paths))
    for (const [parent, paths] of listings)
      this.#siblingsByParent.set(
        parent,
        paths.flatMap((path) => live.get(path) ?? []).filter(hasContent),
      )
  }

  /** Records the ACL of a new parent, which its children then get. */
  add(parent: string, choice: NewAcl): void {
    this.#choiceByParent.set(parent, choice)
  }

  of(path: string): NewAcl {
    const parent = parentOf(path)
    const choice = this.#choiceByParent.get(parent) ?? this.#below(parent)
    this.#choiceByParent.set(parent, choice)
    return choice
  }

  #below(parent: string): NewAcl {
    const seen = this.#live.get(parent)
    if (seen === undefined) return { acl: openAcl, isParents: true }
    if (seen.acl === undefined) return { doubt: `you may not read the ACL of ${parent}` }
    const siblings = this.#siblingsByParent.get(parent) ?? []
    if (siblings.every(isPublic))
      return { acl: isMasked(seen.acl) ? copiedAcl : seen.acl, isParents: true }
    const { acl } = siblings[0]!
    if (acl && !isMasked(acl) && siblings.every((it) => isDeepStrictEqual(it.acl, acl)))
      return { acl, isParents: false }
    return { doubt: `everybody may read ${parent}, but some values below it are protected` }
  }
}

function isPublic(node: SeenNode | undefined): boolean {
  return node?.acl !== undefined && (openPermsOf(node.acl) & Perms.read) !== 0
}

/** An empty node, such as a directory of secrets or a lock, says nothing about its siblings. */
function hasContent({ stat, type }: SeenNode): boolean {
  return type !== 'ephemeral' && stat?.dataLength !== 0
}
