/** The entry point of the `quorate` command. The launcher starts client commands through `launch/client-main.ts` instead. */
import { runCommandLine } from './launch/command-line.ts'

const args = process.argv.slice(2)
// RocksDB's files get their modes from the umask alone. Commands that run a user's program must leave the umask as it is.
if (['server', 'shadow', 'restore', 'recover', 'convert', 'accept-loss'].includes(args[0] ?? ''))
  process.umask(process.umask(0o077) | 0o027)
process.exitCode = await runCommandLine(args)
