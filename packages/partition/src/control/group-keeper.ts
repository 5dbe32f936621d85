/** Keeps the configured number of data groups, replaces empty groups that are lost, and removes retiring groups once they are empty. */
import { chooseHosts } from '../balancer/choose-hosts.ts'
import { isInUse } from '../model/owners.ts'
import { type GroupId, type GroupRecord, rootGroup } from '../model/records.ts'
import type { Placement } from '../ports/placement.ts'
import { type ControlParts, defaultRetry } from './control-parts.ts'

const intervalMs = 500
/** An empty group stays this long, so that gateways receive the watches that it has handed over before their lanes close. */
const lingerMs = 3_000

/** With `auto`, this adds only the first group. The balancer adds and retires the others. */
export async function addMissingGroups(parts: ControlParts): Promise<void> {
  const { caller, placement, settings, environment } = parts
  const wanted = settings.groups === 'auto' ? 1 : settings.groups
  while (openGroups(placement).length < wanted) {
    const id = placement.layout!.nextGroupId
    const founders = chooseHosts(candidates(parts), placement.groups, settings.replicas)
    if (!(await caller.call(rootGroup, 'addGroup', { id, founders }, defaultRetry)).ok) return
    environment.report({
      level: 'info',
      code: 'GROUP_ADDED',
      message: `Added data group ${id}, with replicas on ${founders.length === 1 ? 'server' : 'servers'} ${founders.join(', ')}.`,
      fields: { group: id },
    })
  }
}

export async function maintainGroups(parts: ControlParts): Promise<never> {
  const { caller, placement, settings, environment } = parts
  const emptySinceMsByGroup = new Map<GroupId, number>()
  for (;;) {
    await addMissingGroups(parts)
    if (settings.groups !== 'auto')
      for (const id of openGroups(placement).slice(settings.groups))
        await caller.call(rootGroup, 'retireGroup', { id }, defaultRetry)
    for (const { id } of placement.groups.filter((record) => isEmptyAndLost(parts, record)))
      await caller.call(rootGroup, 'retireGroup', { id }, defaultRetry)
    for (const { id, isRetiring } of placement.groups) {
      const { nowMs } = environment.clock
      if (isRetiring !== true || isInUse(placement, id)) emptySinceMsByGroup.delete(id)
      else if (!emptySinceMsByGroup.has(id)) emptySinceMsByGroup.set(id, nowMs)
      else if (nowMs - emptySinceMsByGroup.get(id)! >= lingerMs && (await remove(parts, id)))
        emptySinceMsByGroup.delete(id)
    }
    await caller.sleep(intervalMs)
  }
}

/** The groups that take units. */
export function openGroups(placement: Placement): GroupId[] {
  return placement.groups.filter(({ isRetiring }) => isRetiring !== true).map(({ id }) => id)
}

/** The voters that are not leaving, if there are any. */
function candidates({ voters, excludedServers }: ControlParts): readonly number[] {
  const excluded = excludedServers()
  const staying = voters().filter((id) => !excluded.includes(id))
  return staying.length > 0 ? staying : voters()
}

/** A group that has no leader cannot replace a host that has left the ensemble. */
function isEmptyAndLost(parts: ControlParts, { id, hosts, isRetiring }: GroupRecord): boolean {
  const { probes, placement, health } = parts
  if (isRetiring === true || probes.isAvailable(id) || probes.isStarting(id)) return false
  const members = health()?.members ?? hosts
  return hosts.some((host) => !members.includes(host)) && !isInUse(placement, id)
}

async function remove({ caller, environment }: ControlParts, id: GroupId): Promise<boolean> {
  const { ok } = await caller.call(rootGroup, 'removeGroup', { id }, defaultRetry)
  const message = `Removed data group ${id}, which was retiring and is empty.`
  if (ok)
    environment.report({ level: 'info', code: 'GROUP_REMOVED', message, fields: { group: id } })
  return ok
}
