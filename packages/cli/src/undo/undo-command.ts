/** `quorate undo`: puts one subtree back as it was, while the ensemble runs (ADR 63). */
import { counted, formatTime } from '@quorate/data-tools/reporting'
import { nodeExists, prepareUndo, UndoError } from '@quorate/data-tools/undo'
import { printableJson } from '@quorate/log'
import { shellWord } from '@quorate/log/internal'
import { type Command, defineCommand } from '../arguments/command.ts'
import { withSession } from '../connection/tool-session.ts'
import { startProgress } from '../terminal/progress.ts'
import { printLines } from '../terminal/text-output.ts'
import { undoSyntax } from './undo-arguments.ts'
import { outcomeLines, planLines } from './undo-report.ts'

export const run: Command = defineCommand(undoSyntax, (options, messages, output) =>
  withSession(options, messages, async (zk) => {
    const { root, isJson, writes } = options
    const toTime = formatTime(options.timeMs)
    const say = isJson ? () => {} : messages.say
    const { from } = options
    const undo = await prepareUndo(zk, {
      ...options,
      toTimeMs: options.timeMs,
      backup:
        from === undefined
          ? undefined
          : async (scope) =>
              (await import('./backup-source.ts')).compareWithBackup(zk, scope, options, messages),
    })
    const { hasWork } = undo
    const source = !undo.hasHistory && from !== undefined ? ['--from', from] : []
    const words = [
      root,
      '--to-time',
      formatTime(undo.reverseMs),
      ...source,
      ...options.sharedWords,
      '--yes',
    ]
    const reverse = `quorate undo ${words.map(shellWord).join(' ')}`
    for (const warning of undo.report().warnings) messages.warn(warning)
    const applied = writes && hasWork
    for (const line of planLines(undo.report())) say(line)
    if (applied) {
      // It comes first, because the command may be killed.
      messages[isJson ? 'warn' : 'say'](`To undo this undo: ${reverse}`)
      const progress = startProgress('Undoing')
      await undo
        .apply((done) => progress.update({ done, unit: 'nodes' }))
        .finally(() => progress.end())
    }
    const report = undo.report()
    const { length } = report.conflicts
    const result = { path: root, toTime, applied, ...report, undoCommand: applied ? reverse : null }
    if (isJson) printLines(output, [printableJson(result)])
    else if (hasWork || length > 0) for (const line of outcomeLines(report, writes)) say(line)
    else if (await nodeExists(zk, root)) say(`Nothing to undo in ${root} since ${toTime}.`)
    else
      say(
        `Nothing to undo: ${root} did not exist at ${toTime} either. Check the path and the time.`,
      )
    if (writes && length > 0)
      throw new UndoError(
        'UNDO_INCOMPLETE',
        `Could not put back ${counted(length, 'node')}. Review the conflicts. Repeating the command also overwrites the changes that other clients have made so far.`,
      )
  }),
)
