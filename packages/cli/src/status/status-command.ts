/** `quorate status`: the state of every member of an ensemble, with an exit code for scripts. */
import { type Command, defineCommand } from '../arguments/command.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines, type TextOutput } from '../terminal/text-output.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { diagnoseTls } from '../connection/tls-diagnosis.ts'
import { assess, type Health } from './assessment.ts'
import { withLoginChecked } from './login-check.ts'
import { surveyAutopilot, surveyEnsemble, surveyUndo } from './survey.ts'
import { type StatusArguments, statusSyntax } from './status-arguments.ts'
import { statusJson, statusLines } from './status-report.ts'

const exitCodes: Readonly<Record<Health, number>> = {
  healthy: 0,
  degraded: 1,
  'no-quorum': 3,
  unreachable: 4,
}

export const run: Command = defineCommand(statusSyntax, report)

async function report(
  options: StatusArguments,
  { warn }: Messages,
  output: TextOutput,
): Promise<number> {
  const security = await loadConnectionSecurity(options.connection, process.env, warn)
  const survey = await surveyEnsemble(options, security)
  const assessed = assess(survey, options.lagMax)
  const status = options.discovers
    ? await withLoginChecked(assessed, security, options.timeoutMs)
    : assessed
  const notes = [...status.notes]
  if (status.health === 'unreachable') {
    // Diagnose TLS only for servers that did not time out, because probing the others would take another timeout.
    const rejecting = survey.members.flatMap(({ address, probe }) =>
      address && probe?.state === 'unreachable' && !probe.reason.startsWith('no answer')
        ? address
        : [],
    )
    notes.push(...(await diagnoseTls(rejecting, security.tls)))
  }
  const [autopilot, undoFromMs] = await Promise.all([
    surveyAutopilot(survey.members, security, options.timeoutMs),
    surveyUndo(survey.members, security, options.timeoutMs),
  ])
  const shown = { ...status, notes, autopilot, undoFromMs }
  printLines(output, options.isJson ? [statusJson(shown)] : statusLines(shown))
  return exitCodes[status.health]
}
