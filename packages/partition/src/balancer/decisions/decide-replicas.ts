/**
 * A pure function from the servers and the groups' members to the next step of each change of replicas.
 *
 * A change is recorded first, so any root leader can finish it. The new server becomes a host, an observer and, once it has caught up, a
 * voter. Only then does the old server hand over its leadership, leave the configuration and stop being a host.
 *
 * 1. The voters that are in sync are a majority before and after every step.
 * 2. A server is a host for as long as it is in the group's configuration.
 * 3. While no server's health changes, a finite number of steps leads to none.
 */
import { sparesNeeded } from '@quorate/consensus/quorum/health'
import type { GroupRecord } from '../../model/records.ts'
import { byHostedCount, hostedCount } from '../choose-hosts.ts'
import type { HostingStep, Obstacle } from './step.ts'
import {
  type HostedGroup,
  type HostingView,
  isInSync,
  type Members,
  type ServerView,
} from './view.ts'

/** Each change copies a whole group, so only repairs run side by side. */
const repairsMax = 4

type Change = NonNullable<GroupRecord['change']>

interface Situation {
  readonly record: GroupRecord
  readonly members: Members
  readonly servers: readonly ServerView[]
  /** The groups, with the hosts that they will have after their changes. */
  readonly planned: readonly Pick<GroupRecord, 'hosts'>[]
  /** The servers that could take a replica now, least used first. */
  readonly spares: readonly number[]
  readonly replicas: number
  /** The size of the largest group, including the root group. */
  readonly largest: number
}

/** @returns the obstacles, and at most one step per group. At most one step begins a change. */
export function decideReplicas(view: HostingView, replicas: number): (HostingStep | Obstacle)[] {
  const situations = situationsOf(view, replicas)
  const steps = situations.flatMap((each) => (each.record.change && continueChange(each)) ?? [])
  const changeCount = view.groups.filter(({ record }) => record.change !== undefined).length
  const idle = situations.filter(({ record }) => record.change === undefined)
  const wishes = [
    ...(changeCount < repairsMax
      ? idle.flatMap((each) => reconcile(each) ?? repair(each) ?? [])
      : []),
    ...(changeCount === 0 ? idle.flatMap((each) => share(each) ?? []) : []),
  ]
  const next = wishes.find(({ action }) => action !== 'wait') ?? wishes[0]
  return [...steps, ...(next === undefined ? [] : [next]), ...view.groups.flatMap(overdue)]
}

function overdue({ record, isChangeOverdue }: HostedGroup): Obstacle[] {
  const reason = `The change of the replicas of group ${record.id} is taking long. Run "quorate partitions list", and check the servers that are behind.`
  return isChangeOverdue ? [{ action: 'wait', reason }] : []
}

function situationsOf(view: HostingView, replicas: number): Situation[] {
  const { servers, groups, rootVoterCount = 1 } = view
  const planned = groups.map(({ record }) => ({
    hosts: record.hosts.filter((id) => id !== record.change?.remove),
  }))
  const largest = Math.max(rootVoterCount, ...planned.map(({ hosts }) => hosts.length))
  const ready = servers.filter(({ health, isExcluded }) => health === 'ready' && !isExcluded)
  const byUse = byHostedCount(
    ready.map(({ id }) => id),
    planned,
  )
  return groups.flatMap(({ record, members }) => {
    if (members === undefined || record.founders.length > 0) return []
    const spares = byUse.filter((id) => !record.hosts.includes(id))
    return [{ record, members, servers, planned, spares, replicas, largest }]
  })
}

/** Why the server should host nothing, if that is so. */
function faultOf(serverId: number, servers: readonly ServerView[]): string | undefined {
  const server = servers.find(({ id }) => id === serverId)
  if (server === undefined) return 'has left the ensemble'
  if (server.isExcluded) return 'is leaving or must not vote'
  return server.health === 'failed' ? 'has failed' : undefined
}

function hasMajority(members: Members, voters: readonly number[]): boolean {
  return 2 * voters.filter((id) => isInSync(members, id)).length > voters.length
}

function without(ids: readonly number[], serverId: number): number[] {
  return ids.filter((id) => id !== serverId)
}

function continueChange(situation: Situation): HostingStep | undefined {
  const { record, members, servers } = situation
  const { add, remove } = record.change!
  const group = record.id
  if (add !== undefined && !members.voters.includes(add)) {
    const fault = faultOf(add, servers)
    if (fault !== undefined) {
      const reason = `Abandoning the new replica of group ${group} on server ${add}, which ${fault}.`
      return {
        action: 'update-group',
        group,
        record: { ...record, change: { remove: add } },
        reason,
      }
    }
    if (!members.observers.includes(add))
      return { action: 'change-member', group, serverId: add, role: 'observer' }
    if (!isInSync(members, add) || !hasMajority(members, [...members.voters, add])) return undefined
    return { action: 'change-member', group, serverId: add, role: 'voter' }
  }
  if (remove === undefined) return endChange(record, record.hosts)
  if (!members.voters.includes(remove) && !members.observers.includes(remove))
    return endChange(record, without(record.hosts, remove))
  const staying = without(members.voters, remove)
  if (!hasMajority(members, staying)) {
    // Planning again lets a voter that will not come back go first.
    const isLost = (id: number): boolean =>
      !isInSync(members, id) && faultOf(id, servers) !== undefined
    return staying.some(isLost) ? endChange(record, record.hosts) : undefined
  }
  const inSync = staying.filter((id) => isInSync(members, id))
  // Zab transfers a leadership only if the others are a majority by themselves. Otherwise the reconfiguration hands it over.
  if (remove !== members.leaderId || 2 * inSync.length <= members.voters.length)
    return { action: 'change-member', group, serverId: remove, role: 'none' }
  const to = inSync.includes(add ?? -1) ? add! : inSync[0]!
  const reason = `Moving the leadership of group ${group} from server ${remove} to server ${to}, because the replica on server ${remove} is being removed.`
  return { action: 'move-leader', group, to, reason }
}

function endChange(record: GroupRecord, hosts: readonly number[]): HostingStep {
  const ended = { ...record, hosts }
  delete ended.change
  return { action: 'update-group', group: record.id, record: ended }
}

function beginChange(record: GroupRecord, change: Change, why: string): HostingStep {
  const { add, remove } = change
  const group = record.id
  const hosts = add === undefined ? record.hosts : [...record.hosts, add].toSorted((a, b) => a - b)
  let what = `Moving a replica of group ${group} from server ${remove} to server ${add}.`
  if (add === undefined) what = `Removing the replica of group ${group} from server ${remove}.`
  if (remove === undefined) what = `Adding a replica of group ${group} on server ${add}.`
  const reason = `${what} ${why}`
  return { action: 'update-group', group, record: { ...record, hosts, change }, reason }
}

/** A late call of a former root leader can leave a group with other voters than its hosts. */
function reconcile({ record, members }: Situation): HostingStep | undefined {
  const { id: group, hosts } = record
  const add = hosts.find((id) => !members.voters.includes(id))
  if (add !== undefined)
    return { action: 'update-group', group, record: { ...record, change: { add } } }
  const serverId = [...members.observers, ...members.voters].find((id) => !hosts.includes(id))
  if (serverId === undefined) return undefined
  return { action: 'change-member', group, serverId, role: 'none' }
}

/** Brings the group to its number of replicas, all on servers that may have one. */
function repair(situation: Situation): HostingStep | Obstacle | undefined {
  const { record, members, servers, planned, spares, replicas } = situation
  const { hosts } = record
  // Removing a replica that is out of sync never costs the majority, so those go first.
  const byDispensability = byHostedCount(hosts, planned)
    .toReversed()
    .toSorted((a, b) => Number(isInSync(members, a)) - Number(isInSync(members, b)))
  const faulty = byDispensability.filter((id) => faultOf(id, servers) !== undefined)
  const count = `The group has ${hosts.length} of ${replicas} replicas.`
  if (faulty.length > 0) {
    const steps = faulty.map((id) => replace(situation, id))
    return steps.find((step) => step !== undefined && step.action !== 'wait') ?? steps[0]
  }
  if (hosts.length > replicas) {
    const remove = byDispensability[0]!
    const isSafe = hasMajority(members, without(members.voters, remove))
    return isSafe ? beginChange(record, { remove }, count) : undefined
  }
  // A group that is smaller than the largest one cannot take that group's units, so it does not wait for a second spare.
  const needed = sparesNeeded(hosts.length, { target: replicas, votersMin: situation.largest })
  if (hosts.length === replicas || spares.length < needed) return undefined
  return beginChange(record, { add: spares[0]! }, count)
}

function replace(situation: Situation, remove: number): HostingStep | Obstacle | undefined {
  const { record, members, servers, spares, replicas } = situation
  const why = `Server ${remove} ${faultOf(remove, servers)}.`
  const isSurplus = record.hosts.length > replicas
  const isSafe = hasMajority(members, without(members.voters, remove))
  if (isSurplus && isSafe) return beginChange(record, { remove }, why)
  const add = spares[0]
  if (add !== undefined) {
    // The change would be abandoned at its last step, and begun again with the next spare.
    const after = { ...members, caughtUp: [...members.caughtUp, add] }
    if (hasMajority(after, [...without(members.voters, remove), add]))
      return beginChange(record, { add, remove }, why)
  }
  const others = servers.filter(({ id }) => !record.hosts.includes(id))
  if (add === undefined && others.some(({ id }) => faultOf(id, servers) === undefined))
    return undefined
  const mustGo = servers.find(({ id }) => id === remove)?.isExcluded ?? true
  if (mustGo && isSafe)
    return beginChange(record, { remove }, `${why} No other server can take the replica.`)
  const obstacle = mustGo
    ? `Group ${record.id} would lose its majority without it. Start the servers that are down, or add one.`
    : `No other server can take its replica of group ${record.id}. Restart it, or add a server.`
  return { action: 'wait', reason: `${why} ${obstacle}` }
}

/** Moves a replica from the most used server to the least used one. */
function share(situation: Situation): HostingStep | undefined {
  const { record, members, planned, spares, replicas } = situation
  if (record.hosts.length !== replicas) return undefined
  const add = spares[0]
  const remove = byHostedCount(record.hosts, planned).at(-1)
  if (add === undefined || remove === undefined || record.isRetiring === true) return undefined
  if (!record.hosts.every((id) => isInSync(members, id))) return undefined
  const many = hostedCount(remove, planned)
  const few = hostedCount(add, planned)
  if (many - few < 2) return undefined
  const why = `Server ${remove} hosts ${many} groups, and server ${add} hosts ${few}.`
  return beginChange(record, { add, remove }, why)
}
