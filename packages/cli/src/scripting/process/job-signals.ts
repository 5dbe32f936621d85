/** The signals that `lock` and `elect` pass on to their command. */
import { stopSignals } from '../../terminal/signals.ts'
import { hasTerminal } from './process-table.ts'

/** These end the wait, or go to all processes of the job. systemd's watchdog sends SIGABRT. */
export const endingSignals: readonly NodeJS.Signals[] = [...stopSignals, 'SIGQUIT', 'SIGABRT']

/** A terminal sends these to the command itself. Without one, daemons such as nginx and Gunicorn use them as commands. */
const terminalSignals = ['SIGWINCH', 'SIGTSTP', 'SIGCONT', 'SIGTTIN', 'SIGTTOU'] as const

/** These go to the command alone, and are ignored until it runs. */
export function controlSignals(): readonly NodeJS.Signals[] {
  const signals: NodeJS.Signals[] = ['SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGALRM']
  if (!hasTerminal()) signals.push(...terminalSignals)
  return signals.filter((signal) => !endingSignals.includes(signal))
}

export function onSignals(
  signals: readonly NodeJS.Signals[],
  listener: (signal: NodeJS.Signals) => void,
): Disposable {
  for (const signal of signals) process.on(signal, listener)
  return {
    [Symbol.dispose]() {
      for (const signal of signals) process.off(signal, listener)
    },
  }
}
