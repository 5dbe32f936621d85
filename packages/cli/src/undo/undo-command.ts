/** `quorate undo`: puts one subtree back as it was, while the ensemble runs (ADR 63). */
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeperError } from '@quorate/client'
import { counted, formatTime, reasonOf } from '@quorate/data-tools/reporting'
import { printableJson } from '@quorate/log'
import { shellWord } from '@quorate/log/internal'
import { type Command, defineCommand } from '../arguments/command.ts'
import { type Client, isSystemPath, withSession } from '../connection/tool-session.ts'
import { parentOf } from '../import/export-file.ts'
import { nodeExists } from '../import/subtree-writer.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { printLines } from '../terminal/text-output.ts'
import { HistorySource, type Scope } from './history-source.ts'
import { UserRights } from './interim-acl.ts'
import { readLive, unless } from './node-states.ts'
import { type UndoArguments, undoSyntax } from './undo-arguments.ts'
import { UndoError } from './undo-error.ts'
import { type Comparison, planUndo, type Step } from './undo-plan.ts'
import { outcomeLines, planLines, reportOf } from './undo-report.ts'
import { UndoWriter } from './undo-writer.ts'

/** A request without its path and value. */
const setDataBytes = 20

export const run: Command = defineCommand(undoSyntax, (options, messages, output) =>
  withSession(options, messages, async (zk) => {
    const { root, isJson, writes } = options
    const toTime = formatTime(options.timeMs)
    const say = isJson ? () => {} : messages.say
    const { steps, reverse } = await prepare(zk, options, messages)
    const hasWork = steps.some((it) => it.creates || it.deletes || it.changes.length > 0)
    const applied = writes && hasWork
    for (const line of planLines(reportOf(steps))) say(line)
    if (applied) {
      // It comes first, because the command may be killed.
      messages[isJson ? 'warn' : 'say'](`To undo this undo: ${reverse}`)
      await write(zk, steps, options)
    }
    const report = reportOf(steps)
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

async function prepare(
  zk: Client,
  options: UndoArguments,
  messages: Messages,
): Promise<{ readonly steps: readonly Step[]; readonly reverse: string }> {
  const { root, timeMs, from } = options
  const scope = await scopeOf(zk, options)
  const history = new HistorySource(zk, scope)
  const startMs = (await history.period())?.untilMs ?? Date.now()
  if (timeMs > Math.max(startMs, Date.now()))
    throw new UndoError(
      'UNDO_NOT_COVERED',
      `${formatTime(timeMs)} is in the future: it is now ${formatTime(startMs)}. Check the time zone.`,
    )
  const states =
    from === undefined
      ? await compareWithHistory(zk, history, scope, timeMs)
      : await (await import('./backup-source.ts')).compareWithBackup(zk, scope, options, messages)
  // Missing ancestors come back only for the sake of the subtree.
  if (scope.top !== root && states.past.get(root) === undefined) states.past.clear()
  const rights = new UserRights((await unless(zk.whoAmI(), 'Unimplemented')) ?? [])
  const period = await history.period()
  const endMs = period?.untilMs ?? Date.now()
  const isConcurrent = (atMs: number): boolean => startMs < atMs && atMs <= endMs
  const changedPaths = await new HistorySource(zk, scope).changedSince(startMs)
  const steps = planUndo({ ...states, root, rights, isConcurrent, changedPaths })
  checkWrites(steps, options, messages)
  const source = period === undefined && from !== undefined ? ['--from', from] : []
  const words = [root, '--to-time', formatTime(endMs), ...source, ...options.sharedWords, '--yes']
  return { steps, reverse: `quorate undo ${words.map(shellWord).join(' ')}` }
}

async function scopeOf(zk: Client, options: UndoArguments): Promise<Scope> {
  const { root } = options
  const ancestors = [root]
  while (ancestors[0] !== '/' && !(await nodeExists(zk, parentOf(ancestors[0]!))))
    ancestors.unshift(parentOf(ancestors[0]!))
  const prefix = root === '/' ? root : `${root}/`
  const has = (path: string): boolean =>
    (path.startsWith(prefix) || ancestors.includes(path)) && !isSystemPath(options, path)
  return { top: ancestors[0]!, has }
}

async function compareWithHistory(
  zk: Client,
  history: HistorySource,
  scope: Scope,
  timeMs: number,
): Promise<Pick<Comparison, 'past' | 'live'>> {
  const past = await history.read(timeMs)
  const paths = [...past.keys()]
  return { past, live: await readLive(zk, [...paths, ...paths.map(parentOf).filter(scope.has)]) }
}

function checkWrites(steps: readonly Step[], options: UndoArguments, { warn }: Messages): void {
  const { chroot, requestBytesMax } = options
  for (const step of steps) {
    if (!step.creates && !step.changes.includes('value')) continue
    const bytes =
      setDataBytes + Buffer.byteLength(chroot + step.path) + (step.past!.value?.length ?? 0)
    if (bytes > requestBytesMax)
      throw new UndoError(
        'UNDO_TOO_LARGE',
        `${step.path} needs a request of ${bytes} bytes, and the limit is ${requestBytesMax}. If the server allows more, pass --jute-maxbuffer.`,
      )
  }
  const { length } = steps.filter(({ creates, past }) => creates && past!.kind === undefined)
  if (length > 0)
    warn(
      `The history does not have the type of ${counted(length, 'node')}, so containers and TTL nodes among them become persistent. Backups have the types.`,
    )
}

async function write(zk: Client, steps: readonly Step[], options: UndoArguments): Promise<void> {
  const progress = startProgress('Undoing')
  let done = 0
  try {
    // Every write must be dated after the time of the reverse command.
    await delay(2)
    await new UndoWriter(zk, options, (count) =>
      progress.update({ done: (done += count), unit: 'nodes' }),
    ).run(steps)
  } catch (cause) {
    if (!(cause instanceof ZooKeeperError)) throw cause
    const message = `The undo stopped after ${counted(done, 'node')}: ${reasonOf(cause)}. Repeat the command, with --jute-maxbuffer if the servers have a lower limit than ${options.requestBytesMax}.`
    throw new UndoError('UNDO_INCOMPLETE', message, { cause })
  } finally {
    progress.end()
  }
}
