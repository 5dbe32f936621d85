/** `quorate import`: creates a subtree from the JSON that `quorate export` writes. */
import { SubtreeImport } from '@quorate/data-tools/subtree/subtree-import'
import { type Command, defineCommand } from '../arguments/command.ts'
import { withInputFile } from '../backup/piped-input.ts'
import { withSession } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { ExportFile } from './export-file.ts'
import { type ImportArguments, importSyntax } from './import-arguments.ts'

export const run: Command = defineCommand(importSyntax, (options, messages) =>
  withInputFile(options.file, (path) => work(path, options, messages)),
)

async function work(path: string, options: ImportArguments, messages: Messages): Promise<void> {
  const file = new ExportFile(path, options.file === '-' ? 'standard input' : options.file)
  try {
    const subtree = new SubtreeImport(file.content, options, { ...messages, startProgress })
    await withSession(options, messages, (zk, { digest, sasl, tls }) =>
      subtree.run(zk, (digest ?? sasl ?? tls?.cert) !== undefined),
    )
  } finally {
    file.close()
  }
}
