/**
 * Decides whether a client may forget a subtree's earlier values. Unless it is an administrator:
 *
 * 1. It needs ADMIN on the top node, and under the latest ACL of each node, present or deleted, that would lose a value.
 * 2. None of those values was replaced before its grant began.
 * 3. The top node's own values need nothing more. Nor do those of an earlier node there that it could read and nobody administered.
 */
import type { ZooKeeper } from '@quorate/client/core'
import { readSubtreePage } from '@quorate/client/changes/undo-calls'
import { unless } from '@quorate/client/zookeeper-error'
import type { ServerConfig } from '@quorate/config/server-config'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { ChangeStatus, ChangeType } from '@quorate/protocol/client/change-records'
import type { SubtreeRecord } from '@quorate/protocol/client/subtree-records'
import { CodedError } from '@quorate/protocol/platform/coded-error'
import type { AccessState } from '@quorate/replica/access/access-state'
import { forgets, type ForgottenPath } from '@quorate/replica/access/forgotten-paths'
import { isBeforeGrant, pastBoundsOf } from '@quorate/replica/access/past-bounds'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { type Identity, isSuper } from '@quorate/tree/acl/identity'

export class Refusal extends CodedError<'NoAuth' | 'NoNode' | 'FORGET_REFUSED'> {}

/** Beyond this, a node may be checked again. */
const checkedCountMax = 100_000

/** @param zk the server's agent @throws Refusal */
export async function authorize(
  zk: ZooKeeper,
  { config, access }: { readonly config: ServerConfig; readonly access: AccessState },
  identities: readonly Identity[],
  { path, zxids }: ForgottenPath,
): Promise<void> {
  const denied = (reason: string): Refusal =>
    new Refusal('NoAuth', `Permission denied on ${path}: ${reason}. Ask an administrator.`)
  const owns = (acl: readonly Acl[], perms: number = Perms.admin): boolean =>
    config.skipAcl || isAllowed(acl, perms, identities, config.clientSasl.anyUserId)
  const top = await unless(zk.getAcl(path), 'NoNode')
  if (top && !owns(top.acl)) throw denied('you need the ADMIN permission on the node')
  const checked = new Set<string>()
  const check = async (change: SubtreeRecord & { readonly group: number }): Promise<void> => {
    if (change.type !== ChangeType.changed && change.type !== ChangeType.deleted) return
    const isTop = top !== undefined && change.path === path
    if (isTop && change.stat.czxid === top.stat.czxid) return
    const bounds = pastBoundsOf(access.policy, identities, change.path, change.group)
    const isGranted = !isBeforeGrant(
      bounds,
      { zxid: change.zxid, timeMs: change.timeMs! },
      change.path,
    )
    const key = `${change.stat.czxid} ${change.path}`
    if (isGranted && checked.has(key)) return
    if (checked.size === checkedCountMax) checked.clear()
    checked.add(key)
    const now =
      change.type === ChangeType.changed
        ? await unless(zk.getAcl(change.path), 'NoNode')
        : undefined
    const acl = now?.stat.czxid === change.stat.czxid ? now.acl : change.acl
    const isOwnerless = isTop && acl.every(({ perms }) => (perms & Perms.admin) === 0)
    if (isGranted && owns(acl, isOwnerless ? Perms.read : Perms.admin)) return
    if (access.forgotten !== 'unreadable' && access.forgotten?.some((it) => forgets(it, change)))
      return
    throw denied(
      isGranted
        ? 'its history includes a present or deleted node on which you lack the ADMIN permission'
        : 'its history includes values from before your grant',
    )
  }
  let isFound = top !== undefined
  const groups = new Set([0])
  for (const group of groups) {
    if (zxids[group] === -1)
      throw new Refusal(
        'FORGET_REFUSED',
        `Partition group ${group} did not answer. Check "quorate status".`,
      )
    let before: Uint8Array | null = null
    do {
      const page = await readSubtreePage(zk, { path, group, before, sinceMs: 0, wanted: [] })
      // A group that has been removed has no history left.
      if (page.status !== ChangeStatus.ok && group in zxids && !isSuper(identities))
        throw denied('a part of its history cannot be checked')
      for (const { id } of page.groups) groups.add(id)
      isFound ||= page.records.length > 0
      if (isFound && isSuper(identities)) break
      await Promise.all(page.records.map((it) => check({ ...it, group })))
      before = page.next
    } while (before !== null)
  }
  if (!isFound)
    throw new Refusal('NoNode', `${path} does not exist, and this server retains no changes of it.`)
}
