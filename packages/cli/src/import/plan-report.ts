/** How `quorate apply` and `quorate import` show a plan. */
import { isUtf8 } from 'node:buffer'
import { Perms } from '@quorate/client'
import { counted } from '@quorate/data-tools/reporting'
import { noteOf, type Step, type SubtreePlan } from '@quorate/data-tools/subtree/subtree-plan'
import { printableText } from '@quorate/log/tools/printable-text'
import { openPermsOf } from '@quorate/recipes/foundation/derived-acl'
import { FILE_HEADERS_ONLY, formatPatch, structuredPatch } from 'diff'
import type { Failure } from '../arguments/command.ts'
import { type TextOutput, unlessClosed } from '../terminal/text-output.ts'

/** A pipeline's log is kept, and more people can read it than a protected node. */
export type ShownValues = 'none' | 'public' | 'all'

export const conflictExitCode = 4

/** The time for a diff grows with the square of this number of changed lines. */
const changedLinesMax = 2_000

export function conflictExitCodeOf({ code }: Failure): number | undefined {
  return code === 'SUBTREE_CHANGED' ? conflictExitCode : undefined
}

/** Lists the steps that write, and the nodes that are kept although they differ. */
export function printSteps(plan: SubtreePlan, output: TextOutput, shown: ShownValues): void {
  unlessClosed(() => {
    for (const step of plan.steps()) {
      if (step.action === 'keep' && step.changes.length === 0) continue
      const diff = diffOf(step, shown)
      for (const line of [stepLine(step), ...(diff ?? [])]) output.line(printableText(line))
    }
  })
}

function stepLine(step: Step): string {
  const note = 'changes' in step ? noteOf(step) : 'value'
  const line = `${step.action} ${step.path}`
  return step.action === 'keep' || note !== 'value' ? `${line} (differs: ${note})` : line
}

/** The value of a node to delete is not shown, because after a mistyped path it is somebody else's. */
export function diffOf(step: Step, shown: ShownValues): readonly string[] | undefined {
  if (shown === 'none' || step.action === 'delete' || step.action === 'keep') return undefined
  const { path, node } = step
  const acl = (step.action === 'create' ? node.acl : step.seen.acl) ?? []
  if (shown === 'public' && (openPermsOf(acl) & Perms.read) === 0)
    return ['Its ACL protects the value. To see it, pass --show-protected.']
  const after = node.data ?? new Uint8Array(0)
  if (step.action === 'create')
    return after.length === 0
      ? undefined
      : (hunksOf({ from: '/dev/null', to: path }, [new Uint8Array(0), after]) ?? [
          counted(after.length, 'byte'),
        ])
  const { value: before, hash, stat } = step.seen
  if (before === undefined || !step.changes.includes('value')) return undefined
  const hunks =
    before && hash === undefined && node.data
      ? hunksOf({ from: path, to: path }, [before, after])
      : undefined
  return hunks ?? [`${sizeOf(before, stat!.dataLength)} -> ${sizeOf(node.data, after.length)}`]
}

function sizeOf(value: unknown, length: number): string {
  return value ? counted(length, 'byte') : 'null'
}

/** Undefined for binary values, and for texts that differ too much. */
function hunksOf(
  { from, to }: Readonly<Record<'from' | 'to', string>>,
  values: readonly [before: Uint8Array, after: Uint8Array],
): readonly string[] | undefined {
  if (values.some((value) => !isUtf8(value) || value.includes(0))) return undefined
  const [before, after] = values.map((value) => Buffer.from(value).toString())
  const patch = structuredPatch(from, to, before!, after!, undefined, undefined, {
    context: 3,
    maxEditLength: changedLinesMax,
  })
  return patch && formatPatch(patch, FILE_HEADERS_ONLY).split('\n').slice(0, -1)
}
