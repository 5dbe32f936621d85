/** `quorate status`: the state of every member of an ensemble, with an exit code for scripts. */
import { undoReachOf } from '@quorate/server/monitoring/undo-reach'
import { type Command, defineCommand } from '../arguments/command.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines, type TextOutput } from '../terminal/text-output.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { diagnoseTls } from '../connection/tls-diagnosis.ts'
import { assess, type Health } from './assessment.ts'
import { withLoginChecked } from './login-check.ts'
import { surveyAutopilot, surveyEnsemble } from './survey.ts'
import { type StatusArguments, statusSyntax } from './status-arguments.ts'
import { type Status, statusJson, statusLines } from './status-report.ts'

const exitCodes: Readonly<Record<Health, number>> = {
  healthy: 0,
  degraded: 1,
  'no-quorum': 3,
  unreachable: 4,
}

const unreachableAdvice =
  'Check that the server runs, and that --server or QUORATE_SERVERS names its client port. A server with only TLS does not listen on 2181: give its secureClientPort and the name in its certificate, as in "--server zk1:2281 --tls-ca ca.pem --tls-cert client-admin.pem".'

/** Failures that TLS cannot explain. Diagnosing them could take another timeout. */
const absence = /^(no answer|connection refused|unknown host|(connect |getaddrinfo )?E[A-Z_]{4})/

export const run: Command = defineCommand(statusSyntax, report)

async function report(
  options: StatusArguments,
  { warn }: Messages,
  output: TextOutput,
): Promise<number> {
  const security = await loadConnectionSecurity(options.connection, process.env, warn)
  const status = await statusOf(options, security)
  printLines(output, options.isJson ? [statusJson(status)] : statusLines(status))
  return exitCodes[status.health]
}

export async function statusOf(
  options: StatusArguments,
  security: ConnectionSecurity,
): Promise<Status> {
  const survey = await surveyEnsemble(options, security)
  const assessed = assess(survey, options.lagMax)
  const status = options.discovers
    ? await withLoginChecked(assessed, security, options.timeoutMs)
    : assessed
  const rejecting = survey.members.flatMap(({ address, probe }) =>
    address && probe?.state === 'unreachable' && !absence.test(probe.reason) ? address : [],
  )
  const notes = [...status.notes, ...(await diagnoseTls(rejecting, security.tls))]
  if (status.health === 'unreachable' && notes.length === 0) notes.push(unreachableAdvice)
  const autopilot = await surveyAutopilot(survey.members, security, options.timeoutMs)
  const undoFromMs = undoReachOf(survey.members.map(({ listing }) => listing?.undoFromMsByGroup))
  return { ...status, notes, autopilot, undoFromMs }
}
