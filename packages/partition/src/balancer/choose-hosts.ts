/** Chooses the servers of a group. */
import type { GroupRecord } from '../model/records.ts'

/**
 * The `replicas` servers that host the fewest groups, by ascending id. With fewer servers, all of them.
 * @param servers the candidates. Pass only running servers, unless they are fewer than `replicas`.
 */
export function chooseHosts(
  servers: readonly number[],
  groups: readonly Pick<GroupRecord, 'hosts'>[],
  replicas: number,
): number[] {
  return byHostedCount(servers, groups)
    .slice(0, replicas)
    .toSorted((a, b) => a - b)
}

export function hostedCount(server: number, groups: readonly Pick<GroupRecord, 'hosts'>[]): number {
  return groups.filter(({ hosts }) => hosts.includes(server)).length
}

/** The server with the fewest groups comes first. */
export function byHostedCount(
  servers: readonly number[],
  groups: readonly Pick<GroupRecord, 'hosts'>[],
): number[] {
  return servers.toSorted((a, b) => hostedCount(a, groups) - hostedCount(b, groups) || a - b)
}
