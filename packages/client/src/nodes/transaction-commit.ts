/**
 * Sends a transaction, with the operations of ClickHouse Keeper for its conditional steps if the server has them.
 *
 * 1. At most one multi is applied. Another is sent only after the previous one has certainly failed.
 * 2. Without Keeper's operations, `createIfAbsent` is sent as a create or as a check that the node exists. Each fails the multi unless it
 *    is the right choice at that moment, so the transaction stays atomic.
 * 3. The other conditional steps have no fallback. ZooKeeper can prove that a node is absent only by creating it, which fires watches.
 */
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { MultiOp, MultiResult } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { CallOptions } from '../calls/call.ts'
import { CallBudget } from '../calls/call-budget.ts'
import type { Caller } from '../calls/caller.ts'
import { isCulprit, type TransactionStep } from './transaction.ts'
import { isUnimplemented, ZooKeeperError } from '../zookeeper-error.ts'

/** An operation of the multi. A step has one or more. */
interface Part {
  readonly op: MultiOp
  /** The step's error if this operation fails with NodeExists. */
  readonly errIfExists?: number
}

/** How often a node may vanish between two attempts. After that, the next NodeExists fails the transaction. */
const vanishingsMax = 10

/** @returns one result for each step, as in the reply to a multi */
export function commitConditional(
  caller: Caller,
  steps: readonly TransactionStep[],
  options: CallOptions,
): Promise<readonly MultiResult[]> {
  return caller.inSteps((inner) => commitInAttempts(inner, steps.map(captured), options))
}

async function commitInAttempts(
  caller: Caller,
  steps: readonly TransactionStep[],
  options: CallOptions,
): Promise<readonly MultiResult[]> {
  const budget = new CallBudget(caller.shared.world.clock, caller.limited(options))
  const existing = new Set<TransactionStep>()
  let hasKeeperApi = !caller.shared.session.lacks(Capability.keeperApi)
  let vanishings = 0
  for (;;) {
    const plan = steps.map((step, index) =>
      existing.has(step)
        ? [{ op: { type: OpCode.check, path: step.op.path, version: -1 } }]
        : hasKeeperApi
          ? keeperParts(step)
          : ordinaryParts(step, index),
    )
    let results: readonly MultiResult[]
    try {
      const ops = plan.flat().map(({ op }) => op)
      results = resultsOfSteps(plan, await caller.multi(ops, budget.limits))
    } catch (error) {
      // The client has connected to a server without the operations, or the leader lacks them.
      if (!hasKeeperApi || !isUnimplemented(error)) throw error
      hasKeeperApi = false
      continue
    }
    const index = results.findIndex(hasFailed)
    const step = steps[index]
    const result = results[index]
    if (step?.conditional !== 'createIfAbsent' || result?.type !== -1) return results
    if (result.err === ErrorCode.NoNode && existing.delete(step)) vanishings++
    else if (result.err === ErrorCode.NodeExists && vanishings < vanishingsMax) existing.add(step)
    else return results
  }
}

function keeperParts({ op, conditional }: TransactionStep): readonly Part[] {
  const { path } = op
  const checkAbsent = (version: number): MultiOp => ({ type: OpCode.checkNotExists, path, version })
  if (conditional === 'checkAbsent') return [{ op: checkAbsent(-1) }]
  // Keeper's operation has no TTL, so a node with one always takes the fallback.
  if (conditional === 'createIfAbsent' && 'flags' in op && op.type !== OpCode.createTTL)
    return [{ op: { ...op, type: OpCode.createIfNotExists } }]
  if (conditional !== 'deleteIfExists' || op.type !== OpCode.delete) return [{ op }]
  // A tryRemove also ignores children and a wrong version. If the node is still there, the checks tell which of them kept it.
  return [
    { op: { ...op, type: OpCode.tryRemove } },
    { op: checkAbsent(op.version), errIfExists: ErrorCode.NotEmpty },
    ...(op.version === -1 ? [] : [{ op: checkAbsent(-1), errIfExists: ErrorCode.BadVersion }]),
  ]
}

/** @throws ZooKeeperError Unimplemented for a step that has no fallback */
function ordinaryParts({ op, path, conditional }: TransactionStep, index: number): readonly Part[] {
  if (conditional === undefined || conditional === 'createIfAbsent') return [{ op }]
  const message = `Cannot use ${conditional} on ${path} in a transaction. It needs a Quorate server with quorate.keeperApi=true, and a leader that supports that setting.`
  throw new ZooKeeperError('Unimplemented', { op: 'multi', path, index, message })
}

function resultsOfSteps(
  plan: readonly (readonly Part[])[],
  results: readonly MultiResult[],
): readonly MultiResult[] {
  let end = 0
  return plan.map((parts) => {
    const own = results.slice(end, (end += parts.length))
    const at = Math.max(0, own.findIndex(hasFailed))
    const result = own[at]!
    if (result.type !== -1 || result.err !== ErrorCode.NodeExists) return result
    return { ...result, err: parts[at]!.errIfExists ?? result.err }
  })
}

function hasFailed(result: MultiResult): boolean {
  return result.type === -1 && isCulprit(result.err)
}

/** Copies the step's data, because the caller may reuse its buffer before a later attempt. */
function captured(step: TransactionStep): TransactionStep {
  const { op } = step
  return 'data' in op ? { ...step, op: { ...op, data: op.data && new Uint8Array(op.data) } } : step
}
