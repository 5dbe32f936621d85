/** `quorate apply`: makes a subtree equal to a directory or an export file (ADR 110). */
import { existsSync, statSync } from 'node:fs'
import { counted } from '@quorate/data-tools/reporting'
import {
  type ApplySource,
  directorySource,
  exportSource,
} from '@quorate/data-tools/subtree/apply-source'
import { readDirectory } from '@quorate/data-tools/subtree/directory-reader'
import type { KeptReason } from '@quorate/data-tools/subtree/pruning'
import { splitWarning, SubtreeApply } from '@quorate/data-tools/subtree/subtree-apply'
import type { Step } from '@quorate/data-tools/subtree/subtree-plan'
import { splitReasonOf } from '@quorate/data-tools/subtree/write-probes'
import { printableJson } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { withInputFile } from '../backup/piped-input.ts'
import { hasLogin, withSession } from '../connection/tool-session.ts'
import { ExportFile } from '../import/export-file.ts'
import { conflictExitCodeOf, diffOf, printSteps } from '../import/plan-report.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { printLines, type TextOutput } from '../terminal/text-output.ts'
import { type ApplyArguments, applySyntax, driftExitCode } from './apply-arguments.ts'

interface Outcome {
  readonly apply: SubtreeApply
  /** Undefined if it is not known. */
  readonly isAtomic: boolean | undefined
}

const textByReason: Readonly<Record<KeptReason, string>> = {
  ephemeral: 'ephemeral',
  recipe: "a recipe's node, a container or a TTL node",
  server: 'it belongs to the server',
  unreadable: 'not readable',
  ancestor: 'a node below it is kept',
}

export const run: Command = defineCommand(
  applySyntax,
  (options, messages, output) =>
    withSource(options, messages, async (source) => {
      const outcome = await applyOrPlan(source, options, messages)
      const { apply } = outcome
      if (options.isJson) printJson(outcome, options, output)
      else print(outcome, options, messages, output)
      const refusal = options.mode === 'write' ? undefined : apply.refusal()
      if (refusal !== undefined && options.mode === 'dry-run') throw refusal
      if (refusal !== undefined) messages.warn(refusal.message)
      return options.mode === 'check' && apply.plan.writes().some(() => true) ? driftExitCode : 0
    }),
  conflictExitCodeOf,
)

async function withSource<T>(
  options: ApplyArguments,
  { warn }: Messages,
  work: (source: ApplySource) => Promise<T>,
): Promise<T> {
  const { source: name, requestBytesMax: valueBytesMax } = options
  if (name !== '-' && (!existsSync(name) || statSync(name).isDirectory()))
    return await work(directorySource(await readDirectory(name, { valueBytesMax, warn }), options))
  return await withInputFile(name, async (path) => {
    const file = new ExportFile(path, name === '-' ? 'standard input' : name)
    try {
      return await work(exportSource(file.content, options, startProgress('Validating')))
    } finally {
      file.close()
    }
  })
}

function applyOrPlan(
  source: ApplySource,
  options: ApplyArguments,
  messages: Messages,
): Promise<Outcome> {
  return withSession(options, messages, async (zk, credentials) => {
    const apply = await SubtreeApply.prepare(zk, source, options)
    apply.checkReadable()
    if (options.mode === 'check') return { apply, isAtomic: undefined }
    if (options.mode === 'write') {
      const isAtomic = await apply.run(zk, hasLogin(credentials), { ...messages, startProgress })
      return { apply, isAtomic }
    }
    const reason = await splitReasonOf(zk, apply.plan, options)
    if (reason !== undefined) messages.warn(splitWarning(reason))
    return { apply, isAtomic: reason === undefined }
  })
}

function print(
  { apply, isAtomic }: Outcome,
  { mode, root, shownValues }: ApplyArguments,
  { say }: Messages,
  output: TextOutput,
): void {
  const { plan, pruning } = apply
  printSteps(plan, output, shownValues)
  for (const { path, reason } of pruning.kept) say(`keep ${path} (${textByReason[reason]})`)
  const { create, update, delete: deleted, keep } = countsOf(plan.steps())
  const created = counted(create, 'node')
  if (create + update + deleted === 0) say(`${root} is up to date, with ${counted(keep, 'node')}.`)
  else if (mode === 'write')
    say(
      `Created ${created}, updated ${update} and deleted ${deleted}${isAtomic ? ' in one transaction' : ''}.`,
    )
  else say(`Would create ${created}, update ${update} and delete ${deleted}. Nothing was written.`)
}

function printJson(
  { apply, isAtomic }: Outcome,
  { mode, root, shownValues }: ApplyArguments,
  output: TextOutput,
): void {
  const { plan, pruning } = apply
  const changes = plan
    .writes()
    .map((step) => ({
      action: step.action,
      path: step.path,
      diff: diffOf(step, shownValues)?.join('\n'),
    }))
    .toArray()
  const result = {
    path: root,
    applied: mode === 'write' && changes.length > 0,
    atomic: isAtomic ?? null,
    changes,
    unchangedCount: countsOf(plan.steps()).keep,
    kept: pruning.kept,
  }
  printLines(output, [printableJson(result)])
}

function countsOf(steps: Iterable<Step>): Record<Step['action'], number> {
  const counts = { create: 0, update: 0, delete: 0, keep: 0 }
  for (const step of steps)
    if (step.action !== 'keep' || !step.node.isAncestor) counts[step.action]++
  return counts
}
