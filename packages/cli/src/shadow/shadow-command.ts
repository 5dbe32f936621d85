/** `quorate shadow`: follows a live ensemble as an unlisted observer, and reports where Quorate differs from it (ADR 62). */
import { printableJson } from '@quorate/log/tools/printable-text'
import { ConfigError } from '@quorate/config/problems/config-problem'
import { ShadowReplica } from '@quorate/server/shadow-replica'
import { type Command, defineCommand } from '../arguments/command.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'
import type { Messages } from '../terminal/messages.ts'
import { stopSignals } from '../terminal/signals.ts'
import { printLines, type TextOutput } from '../terminal/text-output.ts'
import { LeaderSearch } from './leader-search.ts'
import { Observations } from './observations.ts'
import { type ShadowArguments, shadowSyntax } from './shadow-arguments.ts'
import { claimShadowDirectory } from './shadow-directory.ts'
import { ShadowError } from './shadow-error.ts'
import { reportLines } from './shadow-report.ts'
import { ShadowRun } from './shadow-run.ts'
import { shadowConfigOf } from './shadow-settings.ts'

const tlsWarning =
  'Never suspend this machine or container. With quorum TLS, a ZooKeeper leader queues for a frozen observer without limit, unless it has -Dzookeeper.leader.closeSocketAsync=true.'
const exitCodeByVerdict = { same: 0, different: 1, inconclusive: 3 } as const

export const run: Command = defineCommand(shadowSyntax, work, (error) =>
  error instanceof ConfigError ? 2 : exitCodeByVerdict.inconclusive,
)

async function work(
  options: ShadowArguments,
  messages: Messages,
  output: TextOutput,
): Promise<number> {
  ignoreClosedOutput('ENOSPC', 'EDQUOT')
  const seen = new Observations(messages.warn)
  const security = await loadConnectionSecurity(options.connection, process.env, (text) =>
    messages.warn(`For the client ports: ${text}`),
  )
  const search = new LeaderSearch(options, security, seen)
  const leader = await search.find(0)
  if (leader instanceof ShadowError) throw leader
  await search.checkUnpartitioned()
  const config = shadowConfigOf(options, leader.member.id, seen)
  const lock = claimShadowDirectory(options.directory)
  if (config.ensemble.peerTls?.dialsTls === true) messages.warn(tlsWarning)
  const stop = stopRequest(options.durationMs)
  let replica: ShadowReplica | undefined
  try {
    const shadow = new ShadowRun({ options, config, search, seen, messages, stop })
    replica = await ShadowReplica.start(shadow.replicaOptions())
    messages.warn(
      `Copying all data to ${options.directory} as observer ${replica.serverId}. Ctrl-C prints the report.`,
    )
    const report = await shadow.compare(replica, leader)
    const { failure, verdict } = report
    if (options.isJson) printLines(output, [printableJson(report)])
    else if (failure === null || report.snapshots + report.transactions > 0)
      for (const line of reportLines(report)) messages.say(line)
    if (failure !== null) messages.warn(`${failure.message} (${failure.code})`)
    return exitCodeByVerdict[verdict]
  } finally {
    stop.abort()
    await replica?.stop()
    lock.release()
  }
}

/** A second signal has its default effect. Ctrl-Z also ends the run, because the leader would queue for a suspended shadow. */
function stopRequest(durationMs: number | undefined): AbortController {
  const controller = new AbortController()
  const stop = (): void => controller.abort()
  const signals = [...stopSignals, 'SIGTSTP'] as const
  const timer = durationMs === undefined ? undefined : setTimeout(stop, durationMs)
  for (const signal of signals) process.on(signal, stop)
  controller.signal.addEventListener('abort', () => {
    clearTimeout(timer)
    for (const signal of signals) process.off(signal, stop)
  })
  return controller
}
