/**
 * Restores sequence counters, so that a new sequential node sorts after all earlier ones. A counter rises with each create below its node,
 * so a temporary child is created and deleted within one transaction. A Quorate leader needs that once (ADR 52), and any other leader once
 * for each missing number.
 */
import { childPath, openAcl, ZooKeeperError } from '@quorate/client'
import { sequenceMarker, sequenceMax } from '@quorate/tree/internal'
import type { Client } from '../connection/tool-session.ts'
import { type ExportedNode, sequenceOf } from '../export/export-format.ts'
import { type Outline, parentOf } from './export-file.ts'
import type { WriteLimits } from './write-limits.ts'

export interface CounterLimits extends WriteLimits {
  readonly chroot: string
}

const stepsPerTransactionMax = 250
/** A create and a delete in a multi, without their paths. */
const stepBytes = 65
/** These concern one node, and do not end the import. */
const refusals = new Set(['NoAuth', 'QuotaExceeded', 'NodeExists', 'NoChildrenForEphemerals'])

/** The counter that a node's name implies for its parent, or 0. @param isGuessed whether a number that may be a time or an ID counts */
export function sequenceAfter(path: string, isGuessed: boolean): number {
  const [digits] = (isGuessed ? /(?:00\d{8}|(?<!\d|--)\d{10})$/ : /00\d{8}$/).exec(path) ?? []
  return digits !== undefined && Number(digits) < sequenceMax ? Number(digits) + 1 : 0
}

/** Finds the counters that creating the nodes of a file leaves too low. */
export class MissingSequences {
  readonly #outline: Outline
  readonly #impliedByPath = new Map<string, number>()

  constructor(outline: Outline) {
    this.#outline = outline
    for (const path of outline.childCountByPath.keys()) {
      const implied = sequenceAfter(path, outline.version === 1)
      if (implied > (this.#impliedByPath.get(parentOf(path)) ?? 0))
        this.#impliedByPath.set(parentOf(path), implied)
    }
  }

  /** @returns the counter to raise the node's to, or 0 */
  of({ path, type, sequence = 0 }: ExportedNode): number {
    const childCount = this.#outline.childCountByPath.get(path) ?? 0
    // The server would delete an empty container that has had a child.
    if (type === 'container' && childCount === 0) return 0
    const wanted = Math.max(sequence, this.#impliedByPath.get(path) ?? 0)
    return wanted > childCount ? wanted : 0
  }
}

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
