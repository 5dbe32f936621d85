/**
 * The signals that ask a command to shut down cleanly, and those that it ignores.
 *
 * SIGHUP means that the terminal has closed. A command started with nohup must survive that, but Node resets every signal to its default
 * action. `bin/quorate` therefore decides, and passes its decision in the environment, which the servers of an ensemble inherit.
 */
const outlivesTerminal = process.env['QUORATE_IGNORES_SIGHUP'] === 'yes'

export const stopSignals: readonly NodeJS.Signals[] = outlivesTerminal
  ? ['SIGINT', 'SIGTERM']
  : ['SIGINT', 'SIGTERM', 'SIGHUP']

export function ignoreSignals(): void {
  // The launcher passes --disable-sigusr1. When it is bypassed, a listener keeps the signal from opening Node's debugger port.
  process.on('SIGUSR1', () => {})
  if (outlivesTerminal) process.on('SIGHUP', () => {})
}
