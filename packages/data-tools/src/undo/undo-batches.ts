/** Turns steps into multis, and splits those that are too long or have failed. */
import { openAcl, type Stat } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { sequenceMarker } from '@quorate/tree/prepare/sequential-path'
import { versionMark } from '@quorate/tree/prepare/write-request'
import { sequenceOf, type NodeState } from './node-states.ts'
import type { CounterLimits } from './sequence-counters.ts'
import { overwrites, type Step } from './undo-plan.ts'

/** What a node must still have when it is written. */
export type Expected = Pick<Stat, 'czxid' | 'version' | 'aversion'>
export type RequestLimits = Pick<CounterLimits, 'chroot' | 'requestBytesMax'>
type ValueWrite = Extract<MultiOp, { readonly data: unknown }>

// prettier-ignore
const anyStat = { mzxid: -1, pzxid: -1, ctime: -1, mtime: -1, cversion: -1, ephemeralOwner: -1n as SessionId, dataLength: -1, numChildren: -1 }

/** A version alone would not show that the node was deleted and created again. */
export function checkOf(path: string, { czxid, version, aversion }: Expected): MultiOp {
  return { type: OpCode.checkStat, path, version, stat: { ...anyStat, czxid, version, aversion } }
}

export function deleteOf({ path, live }: Step): MultiOp {
  return { type: OpCode.delete, path, version: live!.stat.version }
}

export function writesOf(step: Step, limits: RequestLimits): MultiOp[] {
  const { path, past, live, creates, interimAcl, version } = step
  if (creates) {
    const node = interimAcl === undefined ? past! : { ...past!, acl: interimAcl }
    return raising(createOf(path, node), version, limits)
  }
  if (!overwrites(step)) return []
  const set = { type: OpCode.setData, path, data: past!.value, version: live!.stat.version }
  return raising(set, version, limits)
}

export function createOf(path: string, { value: data, acl, kind }: NodeState): ValueWrite {
  const { ttl } = kind ?? {}
  if (ttl !== undefined)
    return { type: OpCode.createTTL, path, data, acl, flags: CreateMode.persistentWithTtl, ttl }
  if (kind?.type === 'container')
    return { type: OpCode.createContainer, path, data, acl, flags: CreateMode.container }
  return { type: OpCode.create, path, data, acl, flags: CreateMode.persistent }
}

/** Adds the write that raises the version, if one is needed. Change streams show both, so both have the value unless it is long. */
export function raising(write: ValueWrite, version: number, limits: RequestLimits): MultiOp[] {
  if (version === 0 || ('version' in write && version === ((write.version + 1) | 0))) return [write]
  const { path, data } = write
  const first = (data?.length ?? 0) > limits.requestBytesMax / 4 ? { ...write, data: null } : write
  return [first, { type: OpCode.setData, path, data, version, mark: versionMark }]
}

/**
 * Raises each counter in the multi that creates its node, so that no producer gets an old number (ADR 52). Restored queue items always
 * come with a marker, by which a repeat tells them from a producer's.
 */
export function markersOf(steps: readonly Step[]): MultiOp[] {
  const childrenByParent = Map.groupBy(steps, ({ creates, parent }) => creates && parent)
  const queues = [...childrenByParent.keys()].flatMap((it) =>
    it && it.hasSequentialChild ? it : [],
  )
  const raised = [...steps, ...queues].filter(({ sequence }) => sequence > 0)
  return [...new Set(raised)].flatMap((step): MultiOp[] => {
    const count = childrenByParent.get(step)?.length ?? 0
    const reached = count + (step.creates || !step.live ? 0 : sequenceOf(step.live.stat))
    if (step.sequence <= (step.hasSequentialChild ? 0 : reached)) return []
    if (count === 0 && step.past!.kind?.type === 'container') return []
    const path = childPath(step.path, sequenceMarker(step.sequence))
    const marker = { path, data: null, acl: openAcl, flags: CreateMode.persistent }
    return [
      { type: OpCode.create, ...marker },
      { type: OpCode.delete, path, version: -1 },
    ]
  })
}

/** The length of a request with these operations. */
export function bytesOf(ops: readonly MultiOp[], chroot: string): number {
  let bytes = 17
  for (const op of ops) {
    bytes +=
      17 + Buffer.byteLength(chroot + op.path) + ('stat' in op ? 68 : 0) + ('ttl' in op ? 8 : 0)
    if ('data' in op) bytes += 4 + (op.data?.length ?? 0)
    if ('acl' in op)
      bytes += (op.acl ?? []).reduce(
        (sum, { id }) => sum + 12 + Buffer.byteLength(id.scheme + id.id),
        4,
      )
  }
  return bytes
}

/**
 * Splits between the highest subtrees, near the middle, which soon separates partition units. A node stays with its first child if
 * possible, because the servers delete empty containers and TTL nodes.
 */
export function split(steps: readonly Step[], isDeleting: boolean): readonly (readonly Step[])[] {
  let bestAt = 1
  let bestCost = Infinity
  for (let at = 1; at < steps.length; at++) {
    const cost = steps[isDeleting ? at - 1 : at]!.depth + Math.abs(at / steps.length - 0.5)
    if (cost >= bestCost || steps[at]!.parent === steps[at - 1]) continue
    bestAt = at
    bestCost = cost
  }
  return [steps.slice(0, bestAt), steps.slice(bestAt)]
}
