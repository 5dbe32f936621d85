/** Collects what this machine knows about a systemd unit whose server may be unable to answer. See docs/adr/0090. */
import { spawnSync } from 'node:child_process'
import { reasonOf } from '@quorate/data-tools/reporting'
import type { Answer } from './member-files.ts'
import { redactedOutput } from './redaction.ts'

export const defaultUnit = 'quorate'
/** A unit that keeps restarting repeats its warnings, so this covers several attempts. */
const journalLinesMax = 200
const outputBytesMax = 8 * 2 ** 20
/** The check starts a second unit, and inspects the data directory. */
const checkTimeoutFactor = 6
/** None of these shows a variable or a command line. */
const stateProperties = 'ActiveState,SubState,Result,ExecMainStatus,NRestarts,StatusText'

export interface UnitRequest {
  /** Undefined for the default unit. */
  readonly unit: string | undefined
  readonly hasAnyAnswered: boolean
  readonly timeoutMs: number
}

/** @returns undefined if the user has named no unit, and nothing suggests that a server on this machine is down */
export function unitFiles(request: UnitRequest): ReadonlyMap<string, Answer> | undefined {
  const { unit = defaultUnit, timeoutMs } = request
  const isWanted = request.unit !== undefined || !request.hasAnyAnswered
  const systemctl = (...words: string[]): Ran => run('systemctl', [...words, '--', unit], timeoutMs)
  const definition = systemctl('cat')
  if (definition.status !== 0) {
    const problem = `${problemOf(definition)} If the server has another systemd unit, pass --unit. Without systemd, add the output of "quorate server --check ZOO.CFG" and the server's log yourself.`
    return isWanted ? new Map([['all files', { problem }]]) : undefined
  }
  if (!isWanted && systemctl('is-active').status === 0) return undefined
  return new Map([
    ['state.txt', answerOf(systemctl('show', '-p', stateProperties))],
    ['warnings.txt', lastWarnings(unit, timeoutMs)],
    ['check-unit.txt', checkResult(unit, checkTimeoutFactor * timeoutMs)],
  ])
}

function lastWarnings(unit: string, timeoutMs: number): Answer {
  const format = ['--no-pager', '--utc', '--output=short-iso-precise', `--lines=${journalLinesMax}`]
  // Only the server's own lines: systemd quotes the lines of an environment file that it cannot read, with their secrets.
  const filter = [`--unit=${unit}`, '--priority=warning', '_TRANSPORT=stdout']
  const ran = run('journalctl', [...format, ...filter], timeoutMs)
  // Without the permission, journalctl may succeed with only a hint.
  if (ran.stderr !== '' && !/^\d/m.test(ran.stdout))
    return { problem: `${problemOf(ran)} Run the command with sudo.` }
  return answerOf(ran)
}

/** A failed check is the useful result, so any exit code counts. */
function checkResult(unit: string, timeoutMs: number): Answer {
  if (process.getuid?.() !== 0)
    return { problem: 'The check needs root. Run the command with sudo.' }
  // In a process of its own, because the check may hang on the same mount as the server.
  const args = [...process.execArgv, process.argv[1]!, 'server', `--check-unit=${unit}`]
  const ran = run(process.execPath, args, timeoutMs)
  if (ran.status === undefined) return { problem: problemOf(ran) }
  return { text: redactedOutput(`${ran.stdout}${ran.stderr}\nThe exit code is ${ran.status}.\n`) }
}

interface Ran {
  /** Undefined if the program could not be started, or did not finish. */
  readonly status: number | undefined
  readonly stdout: string
  readonly stderr: string
}

function run(program: string, args: readonly string[], timeoutMs: number): Ran {
  const { error, status, stdout, stderr } = spawnSync(program, args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
    maxBuffer: outputBytesMax,
  })
  if (error === undefined) return { status: status ?? undefined, stdout, stderr }
  const { code } = error as NodeJS.ErrnoException
  const reason =
    code === 'ETIMEDOUT'
      ? `It did not finish within ${timeoutMs} ms`
      : `Cannot run ${program}: ${code ?? reasonOf(error)}`
  return { status: undefined, stdout: '', stderr: reason }
}

function answerOf(ran: Ran): Answer {
  return ran.status === 0 ? { text: redactedOutput(ran.stdout) } : { problem: problemOf(ran) }
}

function problemOf({ stderr }: Ran): string {
  const line = stderr.trim().split('\n', 1)[0]!.replace(/\.$/, '')
  return `${redactedOutput(line) || 'It failed without a message'}.`
}
