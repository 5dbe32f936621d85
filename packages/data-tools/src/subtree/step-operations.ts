/** Turns a step of a plan into the operations of a multi. Each fails unless the node is still as the plan has seen it. */
import { type Acl, openAcl } from '@quorate/client'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { NodeState } from '../undo/node-states.ts'
import { checkOf, createOf, raising, type RequestLimits } from '../undo/undo-batches.ts'
import type { Step, WantedNode } from './subtree-plan.ts'

const noBytes = new Uint8Array(0)

/**
 * The writer leaves out the checks of Stats if the servers lack them. No multi can set an ACL or raise a counter, so it does that later.
 * @param grant a temporary entry for the ACL of a new node
 */
export function operationsOf(step: Step, grant: Acl | undefined, limits: RequestLimits): MultiOp[] {
  const { path } = step
  if (step.action === 'keep') return []
  if (step.action === 'create')
    return raising(createOf(path, stateOf(step.node, grant)), step.node.version ?? 0, limits)
  const { stat, value } = step.seen
  // A check needs the READ permission.
  const checks = stat === undefined || value === undefined ? [] : [checkOf(path, stat)]
  const version = stat?.version ?? -1
  if (step.action === 'delete') return [...checks, { type: OpCode.delete, path, version }]
  const { node, changes } = step
  const raises = changes.includes('version')
  if (!raises && !changes.includes('value')) return checks
  const set = { type: OpCode.setData, path, data: node.data ?? null, version }
  return [...checks, ...raising(set, raises ? node.version! : 0, limits), ...(node.alongside ?? [])]
}

export function stateOf(node: WantedNode, grant: Acl | undefined): NodeState {
  const { data = noBytes, acl = openAcl, type, ttl } = node
  const kind = ttl === undefined ? { type } : { type, ttl }
  return { value: data, acl: grant ? [...acl, grant] : acl, kind }
}
