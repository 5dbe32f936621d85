/** What `quorate convert` prints: the plan, and then what has happened and what to do next. */
import { replacedFolderName } from '@quorate/data-tools/commit/replica-files'
import type { Conversion } from '@quorate/data-tools/convert/conversion'
import type { GroupDecision, ServerReport } from '@quorate/data-tools/convert/conversion-files'
import {
  type ConversionRequest,
  holds,
  rosterText,
  serversText,
} from '@quorate/data-tools/convert/conversion-plan'
import { replicasOf } from '@quorate/data-tools/convert/group-plan'
import { isMember, rosterOf, storedClusterId } from '@quorate/data-tools/convert/local-server'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'

export function planLines(
  { plan, servers }: Conversion,
  { to }: ConversionRequest,
): readonly string[] {
  const { reports, decision } = plan
  const [best] = reports
  if (best === undefined)
    return [`No data has to be converted to ${to} on ${serversText(servers.map(({ id }) => id))}.`]
  const from = reports.find((report) => report.from !== null)?.from ?? 'no engine'
  const lines = [`Conversion from ${from} to ${to}, for the ${rosterText(best)}:`]
  for (const { serverId, historyEpoch, lastZxid } of reports) {
    const isReplaced = decision !== undefined && lastZxid !== decision.lastZxid
    const fate = isReplaced
      ? `; gets the chosen history, and keeps its own in version-2/${replacedFolderName(decision.epoch)}`
      : ''
    lines.push(
      `  ${hostsText([serverId], servers)}: epoch ${historyEpoch}, last zxid 0x${formatZxid(lastZxid)}${fate}`,
    )
    for (const notice of servers.find(({ id }) => id === serverId)?.notices ?? [])
      lines.push(`    note: ${notice}`)
  }
  if (decision !== undefined)
    lines.push(
      `The chosen history is that of server ${decision.sourceId}, up to zxid 0x${formatZxid(decision.lastZxid)}. The ensemble continues after epoch ${decision.epoch}.`,
    )
  for (const group of decision?.partitions?.groups ?? []) lines.push(...groupLines(group, reports))
  const folders = best.partitions === undefined ? 'version-2' : 'version-2 and groups'
  if (best.without.length > 0)
    lines.push(
      `Left out: ${hostsText(best.without, servers)}. Before such a server starts again, move ${folders} out of its dataDir and dataLogDir, and set quorate.consensus=${to}.`,
    )
  return lines
}

function groupLines(chosen: GroupDecision, reports: readonly ServerReport[]): readonly string[] {
  const { group, sourceId, lastZxid, membership } = chosen
  const replicas = replicasOf(reports, group)
  const lines = [
    `Group ${group}, with the ${rosterText(rosterOf(parseMembership(membership)))}: the history of server ${sourceId}, up to zxid 0x${formatZxid(lastZxid)}.`,
  ]
  for (const { serverId } of reports.toSorted((a, b) => a.serverId - b.serverId)) {
    const replica = replicas.find((each) => each.serverId === serverId)
    const kept = `, and keeps its own in groups/${group}/version-2/${replacedFolderName(chosen.epoch)}`
    if (isMember(serverId, chosen) && !holds(replica, chosen))
      lines.push(`  server ${serverId} gets that history${replica === undefined ? '' : kept}`)
    else if (!isMember(serverId, chosen) && replica !== undefined)
      lines.push(`  server ${serverId} is not a member, and deletes its replica when it starts`)
  }
  return lines
}

export function dryRunLines(
  { plan, servers }: Conversion,
  { command }: ConversionRequest,
): readonly string[] {
  return [
    ...(plan.missing.length === 0
      ? []
      : [`No report yet from ${hostsText(plan.missing, servers)}.`]),
    `Nothing was changed. To proceed, run: ${command}`,
  ]
}

export function outcomeLines(
  { plan, servers }: Conversion,
  request: ConversionRequest,
): readonly string[] {
  const { to, exchange } = request
  const local = serversText(servers.map(({ id }) => id))
  if (plan.missing.length > 0)
    return [
      `Not finished: ${local} cannot start until the conversion has the reports of ${hostsText(plan.missing, servers)}.`,
      `Share or copy ${exchange} to their machines, and run this command there with their zoo.cfg or data directory.`,
      'Then bring the directory back here, and run this command again.',
    ]
  const clusterId = plan.decision && storedClusterId(to, plan.decision)
  const remote = plan.reports
    .map(({ serverId }) => serverId)
    .filter((id) => servers.every((server) => server.id !== id))
    .toSorted((a, b) => a - b)
  return [
    `Done: ${local} can now start with ${to}${clusterId === undefined ? '' : `, with consensus ID ${clusterId}`}.`,
    ...(servers.some(({ configured }) => configured.configFile === undefined)
      ? [`Start each server with --set quorate.consensus=${to}.`]
      : []),
    ...(remote.length === 0
      ? []
      : [
          `If you have not yet done so, finish ${hostsText(remote, servers)}: run this command there again, with ${exchange} as it is now.`,
        ]),
  ]
}

export function abortLine(ids: readonly number[]): string {
  if (ids.length === 0) return 'No conversion is in progress on these servers.'
  return `Aborted: ${serversText(ids)} can start with the old engine. Abort on the other machines too, and delete every copy of the exchange directory.`
}

/** Names servers with their hosts, which a local server knows. */
function hostsText(ids: readonly number[], [local]: Conversion['servers']): string {
  return serversText(ids, local?.configured.committed)
}
