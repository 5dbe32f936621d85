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

/** Runs `cleanUp` before a stop signal ends the process. @returns a function that runs it now instead */
export function cleanUpOnSignal(cleanUp: () => void): () => void {
  const finish = (signal?: NodeJS.Signals): void => {
    for (const each of stopSignals) process.off(each, finish)
    cleanUp()
    if (signal !== undefined) process.kill(process.pid, signal)
  }
  for (const signal of stopSignals) process.on(signal, finish)
  return finish
}

/** A signal that arrives during blocking work is lost if its listener is removed before the event loop has polled again. */
export function deliverSignals(): Promise<void> {
  return new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
}
