/** Runs a command line. It loads only the requested command's module, so that a server starts quickly. */
import { ignoreSignals } from '../terminal/signals.ts'

/** @returns the exit code */
export async function runCommandLine(args: readonly string[]): Promise<number> {
  ignoreSignals()
  if (['--version', '-V', 'version'].includes(args[0] ?? '')) {
    const { buildVersion } = await import('@quorate/server/monitoring/server-version')
    process.stdout.write(`${buildVersion}\n`)
    return 0
  }
  // Loaded only now, so that no signal arrives before it is ignored.
  const { quorate } = await import('../commands.ts')
  return await quorate(args)
}
