/**
 * `quorate server --check-unit`: lets systemd run the service's own command with `--check`, in a temporary copy of its unit. The check
 * then has the service's program, arguments, user, variables and view of the file system.
 */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { UsageError } from '../arguments/usage-error.ts'
import type { CheckReport } from './check-report.ts'

/** Settings that run other commands, supervise a server, or remove files that the running service uses. */
const lifecycleKeys =
  /^(?:Exec(?:Start|Stop|Reload|Condition)\w*|Type|Restart\w*|RemainAfterExit|SuccessExitStatus|PIDFile|WatchdogSec|RuntimeDirectory(?:Preserve)?|RemoveIPC|\w+Action)=/

/** @throws UsageError */
export function checkUnit(unit: string): CheckReport {
  if (process.getuid?.() !== 0)
    throw new UsageError('--check-unit needs root. Run it with sudo, or use --check ZOO.CFG.')
  const { stdout: definition, stderr: warnings } = systemctl('cat', unit)
  const name = `check-${process.pid}-${unit.replace(/\.service$/, '')}.service`
  const file = `/run/systemd/system/${name}`
  const report = `/run/${name}.out`
  const isRunning = Number(systemctl('show --value -p MainPID', unit).stdout) !== 0
  const copy = checkingUnit(definition ?? '', { report, isRunning })
  if (copy === undefined)
    throw new UsageError(
      `systemd has no unit ${unit} whose ExecStart is a "quorate server" command without a pipe or redirection. Correct the name, or run --check ZOO.CFG as the service's user.`,
    )
  try {
    writeFileSync(report, warnings, { mode: 0o600 })
    writeFileSync(file, copy, { mode: 0o644 })
    const { status } = systemctl('start', name)
    const text = readFileSync(report, 'utf8')
    if (status === 0) return { text, exitCode: 0 }
    const exitCode = Number(systemctl('show --value -p ExecMainStatus', name).stdout)
    if (exitCode === 2 || exitCode === 3) return { text, exitCode }
    const problem = `error: systemd cannot run the service's command. Check its user and directories. For the cause, run: journalctl -u ${name}\n`
    return { text: text + problem, exitCode: 1 }
  } finally {
    systemctl('reset-failed', name)
    for (const path of [file, report]) rmSync(path, { force: true })
  }
}

/** @param definition a unit with its drop-ins @returns undefined if `--check` might not reach Quorate, or a shell would take its output */
export function checkingUnit(
  definition: string,
  { report, isRunning }: { readonly report: string; readonly isRunning: boolean },
): string | undefined {
  const lines = definition
    .replaceAll(/^\s*[#;].*\n|\r/gm, '')
    .replaceAll('\\\n', ' ')
    .split(/^\s*(?=\[)/m)
    .filter((section) => section.startsWith('[Service]'))
    .flatMap((section) => section.split('\n'))
    .map((line) => line.trim().replace(/\s*=\s*/, '='))
  const start = lines.findLast((line) => line.startsWith('ExecStart=')) ?? ''
  const command = start.replace(/\bquorate"?\s+server\b(?!.*[|>;&])/, '$& --check')
  if (command === start) return undefined
  const kept = lines.filter(
    (line) => !lifecycleKeys.test(line) || /^ExecStartPre=(?:$|.*quorate > defaults)/.test(line),
  )
  const own = ['Type=oneshot', 'RuntimeDirectory=%N', 'StandardError=inherit']
  // The copy must not remove the service's files, but the check has to know that the service would.
  const removal = lines.findLast((line) => line.startsWith('RemoveIPC='))
  if (removal !== undefined)
    own.push(removal.replace('RemoveIPC', 'Environment=QUORATE_UNIT_REMOVES_IPC'))
  const text = [...kept, ...own, `StandardOutput=append:${report}`, command, ''].join('\n')
  if (!isRunning) return text
  // If the unit now names another user, systemd would take these directories from the running server.
  return text.replaceAll(/^(State|Logs)Directory=(.+)/gm, (_, kind: string, names: string) => {
    return `ReadWritePaths=${names.replaceAll(/\S+/g, `-%${kind[0]}/$&`)}`
  })
}

function systemctl(words: string, unit: string): SpawnSyncReturns<string> {
  return spawnSync('systemctl', [...words.split(' '), '--', unit], { encoding: 'utf8' })
}
