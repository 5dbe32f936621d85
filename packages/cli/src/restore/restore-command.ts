/** `quorate restore`: builds the data directories of a standalone server or an ensemble from a backup. */
import { restoreServers } from '@quorate/data-tools'
import { type Command, defineCommand } from '../arguments/command.ts'
import { withInputFile } from '../backup/piped-input.ts'
import { namedServers } from '../ensemble/named-servers.ts'
import { startProgress } from '../terminal/progress.ts'
import { restoreSyntax } from './restore-arguments.ts'

export const run: Command = defineCommand(restoreSyntax, (request, messages) =>
  restoreServers(request, { ...messages, startProgress, namedServers, withInputFile }),
)
