/** `quorate status`: the state of every member of an ensemble, with an exit code for scripts. */
import { printableText } from '@quorate/log'
import { readCommandLine } from '../arguments/command-line.ts'
import { ConnectionOptionError } from '../connection/connection-error.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { diagnoseTls } from '../connection/tls-diagnosis.ts'
import { printLines, StandardOutput, type TextOutput } from '../terminal/text-output.ts'
import { assess, type Health } from './assessment.ts'
import { surveyAutopilot, surveyEnsemble } from './survey.ts'
import { parseStatusArguments, type StatusArguments, usage } from './status-arguments.ts'
import { statusJson, statusLines } from './status-report.ts'

const exitCodes: Readonly<Record<Health, number>> = {
  healthy: 0,
  degraded: 1,
  'no-quorum': 3,
  unreachable: 4,
}

/** @returns the exit code */
export async function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  const notice = (text: string): void => output.notice(`quorate status: ${printableText(text)}`)
  const options = readCommandLine(
    { name: 'status', usage, parse: parseStatusArguments },
    args,
    output,
  )
  if (typeof options === 'number') return options
  try {
    return await report(options, output, notice)
  } catch (error) {
    if (!(error instanceof ConnectionOptionError)) throw error
    notice(`${error.message} (${error.code})`)
    return 2
  }
}

async function report(
  options: StatusArguments,
  output: TextOutput,
  warn: (text: string) => void,
): Promise<number> {
  const security = await loadConnectionSecurity(options.connection, process.env, warn)
  const survey = await surveyEnsemble(options, security)
  const status = assess(survey, options.lagMax)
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
  const autopilot = await surveyAutopilot(survey.members, security, options.timeoutMs)
  const shown = { ...status, notes, autopilot }
  printLines(output, options.isJson ? [statusJson(shown)] : statusLines(shown))
  return exitCodes[status.health]
}
