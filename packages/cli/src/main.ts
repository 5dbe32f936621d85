/** The entry point of the `quorate` command. It loads only the requested command's module, so that a server starts quickly. */
import { ignoreSignals } from './terminal/signals.ts'

ignoreSignals()
const args = process.argv.slice(2)
if (['--version', '-V', 'version'].includes(args[0] ?? '')) {
  const { buildVersion } = await import('@quorate/server/internal')
  process.stdout.write(`${buildVersion}\n`)
} else {
  // Loaded only now, so that no signal arrives before it is ignored.
  const { quorate } = await import('./commands.ts')
  process.exitCode = await quorate(args)
}
