/** What `quorate convert` prints: the plan, and then what has happened and what to do next. */
import { formatZxid } from '@quorate/protocol'
import type { Conversion } from './conversion.ts'
import { rosterText, serversText } from './conversion-plan.ts'
import type { Request } from './convert-arguments.ts'
import { replacedFolderName, storedClusterId } from './local-server.ts'

export function planLines({ plan, servers }: Conversion, { to }: Request): readonly string[] {
  const { reports, decision } = plan
  const [best] = reports
  if (best === undefined)
    return [`No data has to be converted to ${to} on ${serversText(servers.map(({ id }) => id))}.`]
  const from = reports.find((report) => report.from !== null)?.from ?? 'no engine'
  const lines = [`Conversion from ${from} to ${to}, for the ${rosterText(best)}:`]
  for (const { serverId, historyEpoch, lastZxid } of reports) {
    const isReplaced = decision !== undefined && lastZxid !== decision.lastZxid
    const fate = isReplaced
      ? `; gets the chosen history, and keeps its own in version-2/${replacedFolderName(decision)}`
      : ''
    lines.push(
      `  server ${serverId}: epoch ${historyEpoch}, last zxid 0x${formatZxid(lastZxid)}${fate}`,
    )
    for (const notice of servers.find(({ id }) => id === serverId)?.notices ?? [])
      lines.push(`    note: ${notice}`)
  }
  if (decision !== undefined)
    lines.push(
      `The chosen history is that of server ${decision.sourceId}, up to zxid 0x${formatZxid(decision.lastZxid)}. The ensemble continues after epoch ${decision.epoch}.`,
    )
  if (best.without.length > 0)
    lines.push(
      `Left out: ${serversText(best.without)}. Before such a server starts again, move version-2 out of its dataDir and dataLogDir, and set quorate.consensus=${to}.`,
    )
  return lines
}

export function dryRunLines({ plan }: Conversion, { command }: Request): readonly string[] {
  return [
    ...(plan.missing.length === 0 ? [] : [`No report yet from ${serversText(plan.missing)}.`]),
    `Nothing was changed. To proceed, run: ${command}`,
  ]
}

export function outcomeLines({ plan, servers }: Conversion, request: Request): readonly string[] {
  const { to, exchange } = request
  const local = serversText(servers.map(({ id }) => id))
  if (plan.missing.length > 0)
    return [
      `Not finished: ${local} cannot start until the conversion has the reports of ${serversText(plan.missing)}.`,
      `Share or copy ${exchange} to their machines, and run this command there with their zoo.cfg.`,
      'Then bring the directory back here, and run this command again.',
    ]
  const clusterId = plan.decision && storedClusterId(to, plan.decision)
  const remote = plan.reports
    .map(({ serverId }) => serverId)
    .filter((id) => servers.every((server) => server.id !== id))
  return [
    `Done: ${local} can now start with ${to}${clusterId === undefined ? '' : `, as cluster ${clusterId}`}.`,
    ...(remote.length === 0
      ? []
      : [
          `If you have not yet done so, finish ${serversText(remote.toSorted((a, b) => a - b))}: run this command there again, with ${exchange} as it is now.`,
        ]),
  ]
}
