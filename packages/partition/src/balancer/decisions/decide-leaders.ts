/**
 * A pure function that spreads the groups' leaders over the servers. The root group's leader counts, but is never moved.
 *
 * 1. A leadership moves only to a server that leads at least two groups fewer, so a finite number of moves leads to none.
 * 2. It moves only while all voters of the group are in sync, because the election may need each of them.
 */
import type { LeaderMove } from './step.ts'
import { type HostingView, isInSync } from './view.ts'

export function decideLeaders(view: HostingView): LeaderMove | undefined {
  const { rootLeaderId, servers, groups } = view
  if (groups.some(({ record }) => record.change !== undefined)) return undefined
  const leaders = [rootLeaderId, ...groups.map(({ members }) => members?.leaderId)]
  const ledBy = (serverId: number): number => leaders.filter((id) => id === serverId).length
  const ready = servers.filter(({ health, isExcluded }) => health === 'ready' && !isExcluded)
  const options = groups.flatMap(({ record, members, isLeaderCoolingDown }) => {
    if (members === undefined || isLeaderCoolingDown || record.isRetiring === true) return []
    if (!members.voters.every((id) => isInSync(members, id))) return []
    const { leaderId: from, voters } = members
    return ready
      .filter(({ id }) => voters.includes(id))
      .map(({ id: to }) => ({ group: record.id, from, to, gap: ledBy(from) - ledBy(to) }))
  })
  const best = options.toSorted((a, b) => b.gap - a.gap)[0]
  if (best === undefined || best.gap < 2) return undefined
  const { group, from, to } = best
  const reason =
    `Moving the leadership of group ${group} from server ${from} to server ${to}. ` +
    `Server ${from} leads ${ledBy(from)} groups, and server ${to} leads ${ledBy(to)}.`
  return { action: 'move-leader', group, to, reason }
}
