/** The entry point of the `quorate` command. It loads only the requested command's module, so that a server starts quickly. */
import { ignoreSignals } from './terminal/signals.ts'

ignoreSignals()
const args = process.argv.slice(2)
// RocksDB's files get their modes from the umask alone. Commands that run a user's program must leave the umask as it is.
if (['server', 'shadow', 'restore', 'recover', 'convert', 'accept-loss'].includes(args[0] ?? ''))
  process.umask(process.umask(0o077) | 0o027)
if (['--version', '-V', 'version'].includes(args[0] ?? '')) {
  const { buildVersion } = await import('@quorate/server/monitoring/server-version')
  process.stdout.write(`${buildVersion}\n`)
} else {
  // Loaded only now, so that no signal arrives before it is ignored.
  const { quorate } = await import('./commands.ts')
  process.exitCode = await quorate(args)
}
