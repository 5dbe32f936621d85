/**
 * Asks the servers whether they would accept a plan. Each request is certain to change nothing, and the error that it fails with is the
 * answer. That covers ACLs, grants and administrators' rights, which a client cannot work out by itself.
 */
import { openAcl, ZooKeeperError } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { versionMark } from '@quorate/tree/prepare/write-request'
import { inParallel } from '../undo/node-states.ts'
import { createOf, type RequestLimits } from '../undo/undo-batches.ts'
import type { Client } from './export-format.ts'
import { multiBytes, writeOf } from './step-sender.ts'
import type { Obstacle, Step, SubtreePlan } from './subtree-plan.ts'
import { spansUnitsReason, tooLargeReason } from './subtree-writer.ts'

/** A node has this version only after four billion writes. */
const wrongVersion = -2

/** The steps that the user lacks a permission for. Of the steps that are alike and have one parent, only the first is tried. */
export async function deniedSteps(zk: Client, plan: SubtreePlan): Promise<readonly Obstacle[]> {
  const stepByKind = new Map<string, Step>()
  for (const step of plan.writes()) {
    const parent = parentOf(step.path)
    if (step.action === 'create' && plan.live.get(parent) === undefined) continue
    const kind = JSON.stringify('changes' in step ? [parent, step.changes, step.seen.acl] : parent)
    if (!stepByKind.has(kind)) stepByKind.set(kind, step)
  }
  const obstacles: Obstacle[] = []
  await inParallel([...stepByKind.values()], async (step) => {
    const denied = await denialOf(zk, step)
    if (denied !== undefined)
      obstacles.push({ path: step.path, note: `you lack the permission or the grant to ${denied}` })
  })
  return obstacles
}

async function denialOf(zk: Client, step: Step): Promise<string | undefined> {
  const { path } = step
  const tried = (op: MultiOp): Promise<boolean> => {
    // No node has both versions.
    const checks = [wrongVersion, wrongVersion - 1].map((version) => ({
      type: OpCode.check,
      path,
      version,
    }))
    return isDenied(commitMulti(zk, [op, ...checks]))
  }
  if (step.action === 'create') {
    const create = createOf(path, { value: null, acl: openAcl, kind: undefined })
    return (await tried(create)) ? 'create it' : undefined
  }
  if (step.action !== 'update') return undefined
  const set = { type: OpCode.setData, path, data: null, version: -1 }
  if (step.changes.some((it) => it !== 'ACL') && (await tried(set))) return 'change its value'
  if (!step.changes.includes('ACL')) return undefined
  const isAclDenied = await isDenied(zk.setAcl(path, step.node.acl!, { version: wrongVersion }))
  return isAclDenied ? 'change its ACL' : undefined
}

async function isDenied(reply: Promise<unknown>): Promise<boolean> {
  const error = await refusalOf(reply)
  return error?.code === 'NoAuth' && (error.index ?? 0) === 0
}

/** Why the plan would take several transactions, or undefined if it would take one. */
export async function splitReasonOf(
  zk: Client,
  plan: SubtreePlan,
  limits: RequestLimits,
): Promise<string | undefined> {
  const checks: MultiOp[] = []
  let bytes = multiBytes
  for (const step of plan.writes()) {
    checks.push({ type: OpCode.check, path: step.path, version: wrongVersion, mark: versionMark })
    bytes += writeOf(step, undefined, limits).bytes
    if (checks.length > 1 && bytes > limits.requestBytesMax) return tooLargeReason
  }
  // A marked check succeeds for any path. The last check is not marked, and fails the multi.
  const last: MultiOp = { type: OpCode.check, path: checks[0]?.path ?? '/', version: wrongVersion }
  const error = checks.length > 1 ? await refusalOf(commitMulti(zk, [...checks, last])) : undefined
  return error?.code === 'BadArguments' ? spansUnitsReason : undefined
}

async function refusalOf(reply: Promise<unknown>): Promise<ZooKeeperError | undefined> {
  try {
    await reply
    return undefined
  } catch (error) {
    if (error instanceof ZooKeeperError) return error
    throw error
  }
}
