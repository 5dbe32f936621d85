/** `quorate import`: creates a subtree from the JSON that `quorate export` writes. */
import { counted } from '@quorate/data-tools/reporting'
import { commandAdvice } from '@quorate/data-tools/subtree/import-advice'
import { checkObstacles, SubtreeImport } from '@quorate/data-tools/subtree/subtree-import'
import { splitReasonOf } from '@quorate/data-tools/subtree/write-probes'
import { type Command, defineCommand } from '../arguments/command.ts'
import { withInputFile } from '../backup/piped-input.ts'
import { hasLogin, withSession } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { ExportFile } from './export-file.ts'
import { type ImportArguments, importSyntax } from './import-arguments.ts'
import { conflictExitCodeOf, printSteps } from './plan-report.ts'

export const run: Command = defineCommand(
  importSyntax,
  (options, messages, output) =>
    withInputFile(options.file, (path) => work(path, options, messages, output)),
  conflictExitCodeOf,
)

async function work(
  path: string,
  options: ImportArguments,
  messages: Messages,
  output: TextOutput,
): Promise<void> {
  const file = new ExportFile(path, options.file === '-' ? 'standard input' : options.file)
  try {
    const advice = commandAdvice(options.existing)
    const reporter = { ...messages, startProgress }
    const subtree = new SubtreeImport(file.content, { ...options, advice }, reporter)
    await withSession(options, messages, async (zk, credentials) => {
      const plan = await subtree.plan(zk)
      if (!options.isDryRun) {
        await subtree.run(zk, plan, { isAuthenticated: hasLogin(credentials), isApproved: false })
        return
      }
      // Values may be secrets, and a pipeline's log is kept.
      printSteps(plan, output, 'none')
      checkObstacles(plan.ephemeralObstacles())
      const reason = await splitReasonOf(zk, plan, options)
      if (reason !== undefined)
        messages.say(`The import is not one transaction, because ${reason}.`)
      messages.say(
        `Dry run: the file is valid, and has ${counted(subtree.nodeCount, 'node')} for ${subtree.root}.`,
      )
    })
  } finally {
    file.close()
  }
}
