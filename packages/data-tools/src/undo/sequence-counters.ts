/**
 * Restores sequence counters, so that a new sequential node sorts after all earlier ones. A counter rises with each create below its node,
 * so a temporary child is created and deleted within one transaction. A Quorate leader needs that once (ADR 52), and any other leader once
 * for each missing number.
 */
import { openAcl, ZooKeeperError } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { sequenceMarker } from '@quorate/tree/prepare/sequential-path'
import { type Client, sequenceOf } from './node-states.ts'

export interface CounterLimits {
  readonly requestBytesMax: number
  readonly sequenceStepsMax: number
  readonly chroot: string
}

const stepsPerTransactionMax = 250
/** A create and a delete in a multi, without their paths. */
const stepBytes = 65
/** These concern one node, and do not end the import. */
const refusals = new Set(['NoAuth', 'QuotaExceeded', 'NodeExists', 'NoChildrenForEphemerals'])

/**
 * Never lowers a counter.
 * @returns why the counter stays too low, with the remedy, or undefined
 * @throws ZooKeeperError
 */
export async function raiseCounter(
  zk: Client,
  { path, sequence }: { readonly path: string; readonly sequence: number },
  { chroot, requestBytesMax, sequenceStepsMax }: CounterLimits,
): Promise<string | undefined> {
  const marker = childPath(path, sequenceMarker(sequence))
  const fitting = Math.floor(
    requestBytesMax / 2 / (stepBytes + 2 * Buffer.byteLength(chroot + marker)),
  )
  try {
    for (let isFirst = true; ; isFirst = false) {
      const stat = await zk.exists(path)
      const missing = stat === null ? 0 : sequence - sequenceOf(stat)
      if (missing <= 0) return undefined
      if (!isFirst && missing > sequenceStepsMax)
        return `The server raises it one number at a time. To wait for that, repeat the import with --existing skip --sequence-steps ${missing}.`
      const count = isFirst ? 1 : Math.min(missing, stepsPerTransactionMax, fitting || 1)
      const transaction = zk.transaction()
      for (let step = 0; step < count; step++)
        transaction.create(marker, null, { acl: openAcl }).delete(marker)
      await transaction.commit()
    }
  } catch (error) {
    if (!(error instanceof ZooKeeperError) || !refusals.has(error.code)) throw error
    return `The server answered ${error.code}. Repeat the import with --existing skip when you can read the node, and create and delete a child of it.`
  }
}
