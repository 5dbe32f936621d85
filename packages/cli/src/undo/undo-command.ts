/** `quorate undo`: puts one subtree back as it was, while the ensemble runs (ADR 63). */
import { counted, formatTime } from '@quorate/protocol/platform/message-parts'
import { nodeExists } from '@quorate/data-tools/undo/node-states'
import { type PreparedUndo, prepareUndo } from '@quorate/data-tools/undo/prepare-undo'
import { forgottenAdvice, UndoError } from '@quorate/data-tools/undo/undo-error'
import type { UndoReport } from '@quorate/data-tools/undo/undo-report'
import { printableJson } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { type Client, withSession } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { printLines } from '../terminal/text-output.ts'
import { type UndoArguments, undoSyntax, withSourceKind } from './undo-arguments.ts'
import { deletionLines, outcomeLines, planLines } from './undo-report.ts'
import { undoCommandOf } from './undo-words.ts'

const rollback = 'To undo this undo and also discard every later write, preview this'

export const run: Command = defineCommand(undoSyntax, async (given, messages, output) => {
  const options = await withSourceKind(given)
  return await withSession(
    options,
    messages,
    async (zk, credentials) => {
      const { root, isJson, writes, toTimeMs, deleted } = options
      const toTime = toTimeMs === undefined ? null : formatTime(toTimeMs)
      const say = isJson ? () => {} : messages.say
      const tell = isJson ? messages.warn : messages.say
      const undo = await prepare(zk, options, credentials, messages)
      const plan = undo.report()
      const applied = writes && undo.hasWork
      const undoCommand = applied ? reverseOf(undo, options) : null
      for (const warning of plan.warnings) messages.warn(warning)
      if (plan.forgotten.length > 0) messages.warn(forgottenAdvice(plan.forgotten))
      for (const line of deletionLines(plan, options))
        (deleted && !undo.ambiguity ? say : tell)(line)
      if (undo.ambiguity && writes) throw undo.ambiguity
      for (const line of planLines(plan)) say(line)
      // It comes first, because the command may be killed.
      if (undoCommand !== null) tell(`${deleted ? rollback : 'To undo this undo'}: ${undoCommand}`)
      if (applied) {
        const progress = startProgress('Undoing')
        await undo
          .apply((done) => progress.update({ done, unit: 'nodes' }))
          .finally(() => progress.end())
      }
      const report = undo.report()
      if (isJson)
        printLines(output, [printableJson({ path: root, toTime, applied, ...report, undoCommand })])
      else if (undo.hasWork || report.conflicts.length + report.lost.length > 0)
        for (const line of outcomeLines(report, writes)) say(line)
      else if (deleted) say('Nothing of this delete is left to undo.')
      else if (await nodeExists(zk, root))
        say(`Nothing to undo in ${root} since ${toTime ?? 'that point'}.`)
      else
        say(
          `Nothing to undo: ${root} is missing at ${toTime ?? 'that point'} too. Check the path, or search for its delete: ${undoCommandOf(root, { deleted: true }, options.sharedWords)}`,
        )
      if (undo.ambiguity) tell(undo.ambiguity.message)
      if (writes) checkComplete(report, options)
    },
    { onExpired: 'renew' },
  )
})

function prepare(
  zk: Client,
  options: UndoArguments,
  credentials: ConnectionSecurity,
  messages: Messages,
): Promise<PreparedUndo> {
  const progress = startProgress('Reading the history')
  return prepareUndo(zk, {
    ...options,
    progressed: (state) => progress.update(state),
    otherServers: async () =>
      (await import('./other-servers.ts')).otherServers(zk, options, credentials, messages),
    backup:
      options.from === undefined
        ? undefined
        : async (scope, { toTimeMs, toZxid }) => {
            progress.end()
            const { compareWithBackup } = await import('./backup-source.ts')
            return await compareWithBackup(zk, scope, { ...options, toTimeMs, toZxid }, messages)
          },
  }).finally(() => progress.end())
}

function reverseOf(
  { hasHistory, reverseMs }: PreparedUndo,
  { root, from, isFromFile, sharedWords, deleted }: UndoArguments,
): string | null {
  if (!hasHistory && isFromFile) return null
  const source = !hasHistory && from !== undefined ? ['--from', from] : []
  return undoCommandOf(root, { toTimeMs: reverseMs }, [
    ...source,
    ...sharedWords,
    ...(deleted ? [] : ['--yes']),
  ])
}

function checkComplete(
  { conflicts, lost, forgotten, deletion }: UndoReport,
  { deleted }: UndoArguments,
): void {
  const repeat = deleted
    ? 'that selects exactly this delete brings back those whose names are free by then'
    : 'also overwrites the changes that other clients have made so far'
  const expiredCount = lost.length - forgotten.length
  const problems = [
    conflicts.length > 0 &&
      `Could not fully put back ${counted(conflicts.length, 'node')}. Review the conflicts. Repeating the command ${repeat}.`,
    forgotten.length > 0 &&
      `The value of ${counted(forgotten.length, 'node')} was forgotten. Pass --from DATADIR.`,
    expiredCount > 0 &&
      `The value of ${counted(expiredCount, 'node')} is lost. If you have a backup, pass --from.`,
    !deleted &&
      deletion !== undefined &&
      `That point lies inside a delete, so only a part of ${deletion.top} is back. For the rest, run the command with --deleted above.`,
  ].filter(Boolean)
  if (problems.length > 0) throw new UndoError('UNDO_INCOMPLETE', problems.join(' '))
}
