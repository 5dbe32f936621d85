/** Makes an applied value an ordinary version for the `config` recipe, by adding it to the history that the recipe has begun. */
import { unless } from '@quorate/client/zookeeper-error'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { historyChangeOfTool, historyPathOf } from '@quorate/recipes/config/history-entries'
import { historyName } from '@quorate/recipes/foundation/node-names'
import { recipeNodesAmong } from '@quorate/recipes/foundation/recipe-nodes'
import { inParallel } from '../undo/node-states.ts'
import { createOf } from '../undo/undo-batches.ts'
import type { ApplySource } from './apply-source.ts'
import type { Client } from './export-format.ts'
import type { Step, SubtreePlan } from './subtree-plan.ts'

type Update = Extract<Step, { changes: unknown }>

export interface ConfigVersions {
  /** The operations on the history that go with the write of each configuration. */
  readonly opsByPath: ReadonlyMap<string, readonly MultiOp[]>
  /** The configurations whose ACLs allow no entry. */
  readonly gapPaths: readonly string[]
}

/** It only reads. A source that has the history itself, as an export file does, is applied as it is. */
export async function planConfigVersions(
  zk: Client,
  plan: SubtreePlan,
  { isParentByPath }: ApplySource,
): Promise<ConfigVersions> {
  const opsByPath = new Map<string, readonly MultiOp[]>()
  const gapPaths: string[] = []
  await inParallel(plan.writes().filter(updatesParent).toArray(), async (step) => {
    if (isParentByPath.has(historyPathOf(step.path))) return
    if (!(await unless(hasHistory(zk, step.path), 'NoNode', 'NoAuth'))) return
    const ops = await unless(historyOperations(zk, step), 'NoNode', 'NoAuth')
    if (ops === undefined) gapPaths.push(step.path)
    else opsByPath.set(step.path, ops)
  })
  return { opsByPath, gapPaths }
}

function updatesParent(step: Step): step is Update {
  return step.action === 'update' && Boolean(step.seen.stat?.numChildren)
}

async function hasHistory(zk: Client, path: string): Promise<boolean> {
  const parent = historyPathOf(path)
  const [data, childNames] = await Promise.all([zk.get(parent), zk.children(parent)])
  const child = { name: historyName, type: 'persistent', data, version: 0, childNames } as const
  return recipeNodesAmong([child]).has(historyName)
}

async function historyOperations(
  zk: Client,
  { path, node, seen }: Update,
): Promise<readonly MultiOp[] | undefined> {
  // The plan may have only the start of the value. If this one is newer, the write fails anyway.
  const present = { bytes: await zk.get(path), version: seen.stat!.version }
  const change = await historyChangeOfTool(zk, path, present, node.data ?? null)
  if (change === undefined) return undefined
  const { acl, created, deleted } = change
  return [
    ...deleted.map((entry): MultiOp => ({ type: OpCode.delete, path: entry, version: -1 })),
    ...created.map((entry) => createOf(entry.path, { value: entry.bytes, acl, kind: undefined })),
  ]
}
