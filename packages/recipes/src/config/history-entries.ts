/** The entries of a configuration's history, `<path>/history/<version>`, and how a write changes them. */
import type { Acl } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { grantsSame, unmask, withPerms } from '../foundation/derived-acl.ts'
import { Limit } from '../foundation/limit.ts'
import { historyName } from '../foundation/node-names.ts'
import { ofParent } from './history-acl.ts'

export const historyMaxDefault = 20

/** The node's version before a write. */
export interface Present {
  readonly bytes: Uint8Array | null
  readonly version: number
}

/** It belongs in the transaction of the write, with the deletions first. */
export interface HistoryChange {
  readonly deleted: readonly string[]
  readonly created: readonly { readonly path: string; readonly bytes: Uint8Array | null }[]
}

export function historyPathOf(path: string): string {
  return childPath(path, historyName)
}

export function versionPathOf(path: string, version: number): string {
  return childPath(historyPathOf(path), String(version).padStart(10, '0'))
}

/** The names of the entries, oldest first. */
export async function entryNames(zk: BytesClient, path: string, limit: Limit): Promise<string[]> {
  const names = (await limit.ifExists(zk.children(historyPathOf(path), limit.call))) ?? []
  return names.filter((name) => /^\d{10}$/.test(name)).toSorted()
}

/** Adds the new version, and the present one if it has no entry. */
export function historyChange(
  { path, names }: { readonly path: string; readonly names: readonly string[] },
  present: Present,
  bytes: Uint8Array | null,
  historyMax: number,
): HistoryChange {
  const stored = names.map(Number)
  // Entries above the present version belong to a node that this one was copied from, so all are discarded.
  const valid = stored.some((version) => version > present.version) ? [] : stored
  const kept = [...new Set([...valid, present.version, present.version + 1])].slice(
    -Math.max(1, historyMax),
  )
  const deleted = stored.filter((version) => !valid.includes(version) || !kept.includes(version))
  const added = kept.filter((version) => !valid.includes(version))
  return {
    deleted: deleted.map((version) => versionPathOf(path, version)),
    created: added.map((version) => ({
      path: versionPathOf(path, version),
      bytes: version === present.version ? present.bytes : bytes,
    })),
  }
}

/**
 * For a tool that writes to a configuration which has a history. It does not know the application's `historyMax`, and so keeps as many
 * entries as it finds, or the default number. It only reads.
 * @returns undefined if ACLs do not allow an entry. The recipe's next write then repairs them, and records the version.
 */
export async function historyChangeOfTool(
  zk: BytesClient,
  path: string,
  present: Present,
  bytes: Uint8Array | null,
): Promise<(HistoryChange & { readonly acl: readonly Acl[] }) | undefined> {
  using limit = new Limit(zk.world.clock, {}, { op: 'history', path })
  const [names, node, parent] = await Promise.all([
    entryNames(zk, path, limit),
    zk.getAcl(path),
    zk.getAcl(historyPathOf(path)),
  ])
  const acl = await unmask(zk, node.acl, limit)
  if (acl === undefined || !grantsSame(parent.acl, withPerms(acl, ofParent))) return undefined
  const historyMax = Math.max(names.length, historyMaxDefault)
  return { ...historyChange({ path, names }, present, bytes, historyMax), acl }
}
