/**
 * The feature flags of ClickHouse Keeper that a server advertises. ClickHouse reads them once per session and has no fallback for a flag
 * that it has seen, so a flag is set only if it works in this mode and with the present leader.
 */
import type { Tree } from '@quorate/tree/tree'
import type { ReplicaOptions } from '../replica-options.ts'
import type { Authority } from '../roles/authority.ts'

export interface KeeperFlagSources {
  readonly options: Pick<ReplicaOptions, 'extendedTypesEnabled' | 'group'>
  readonly tree: Pick<Tree, 'storage'>
  readonly authority: Pick<Authority, 'lacksKeeperWrites'>
}

/** By Keeper's names, in the order of their bits. */
export type KeeperFlags = Readonly<Record<string, boolean>>

/** Clients that do not know the flags read this number instead. It counts the leading flags that are set, up to two. */
export function keeperApiVersion(flags: KeeperFlags): string {
  return flags['filtered_list'] === true ? '2' : '0'
}

export function keeperFlags({ options, tree, authority }: KeeperFlagSources): KeeperFlags {
  // Such a leader may also be too old for the creates that ZooKeeper has, or answer them without a Stat in a multi.
  const writes = !authority.lacksKeeperWrites
  // A subtree may span groups, and a gateway follows only one watch per request.
  const isWhole = options.group === undefined
  // A stored tree loads the nodes of a multiRead without blocking, but not those of a scan.
  const scans = tree.storage === undefined
  return {
    filtered_list: scans,
    multi_read: true,
    check_not_exists: writes,
    // With it, ClickHouse creates all ancestors of a path in one multi, which may span units.
    create_if_not_exists: writes && isWhole,
    remove_recursive: writes && isWhole,
    multi_watches: isWhole,
    check_stat: writes,
    persistent_watches: true,
    create_with_stats: writes,
    try_remove: writes,
    list_with_stat_and_data: scans && isWhole,
    get_children_recursive: scans && isWhole,
    create_ttl: writes && options.extendedTypesEnabled,
    create_container: writes,
  }
}

/** The first flag is the highest bit of the first byte. */
export function encodeKeeperFlags(flags: KeeperFlags): Uint8Array {
  const values = Object.values(flags)
  const bytes = new Uint8Array(Math.ceil(values.length / 8))
  for (const [bit, isSet] of values.entries()) if (isSet) bytes[bit >> 3]! |= 0x80 >> (bit & 7)
  return bytes
}
