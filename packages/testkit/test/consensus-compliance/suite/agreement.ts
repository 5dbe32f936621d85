/**
 * The ledger that an ensemble has agreed on, and the invariants that hold throughout every run. The first server that delivers a
 * transaction in a term, or starts to lead with it, fixes its position for all servers.
 *
 * 1. Total order: every server has the fixed transaction at each position, and zxids increase.
 * 2. Primary order: a leader delivers exactly what it submitted, in that order, and submits in an epoch of its own.
 * 3. Durability: when a position is fixed, its transaction is on the disks of a majority of the voters.
 * 4. A leader starts with every fixed transaction.
 * 5. At most one server leads an epoch.
 */
import type { Proposal } from '@quorate/consensus/engine/terms'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { textOf } from './text-transaction.ts'

/** Thrown by a compliance case when the engine violates the consensus interface. */
export class ComplianceViolation extends Error {
  override readonly name = 'ComplianceViolation'
}

export interface AgreementParts {
  readonly voters: readonly number[]
  /** Whether every leader has an epoch of its own. False for a standalone engine. */
  readonly hasEpochs: boolean
  readonly isDurable: (serverId: number, zxid: Zxid) => boolean
}

export interface Transaction {
  readonly zxid: Zxid
  readonly text: string
}

export class Agreement {
  /** The fixed transactions, by position. */
  readonly order: Transaction[] = []
  readonly #parts: AgreementParts
  readonly #leaderByEpoch = new Map<number, number>()
  #epochMax = -1

  constructor(parts: AgreementParts) {
    this.#parts = parts
  }

  /** The highest epoch in which any server has started to lead. */
  get epochMax(): number {
    return this.#epochMax
  }

  leadingStarted(serverId: number, epoch: number, ledger: readonly Proposal[]): void {
    if (this.#parts.hasEpochs) {
      const other = this.#leaderByEpoch.get(epoch)
      if (other !== undefined)
        throw new ComplianceViolation(
          `server ${serverId} leads epoch ${epoch}, which server ${other} has already led`,
        )
    }
    this.#leaderByEpoch.set(epoch, serverId)
    this.#epochMax = Math.max(this.#epochMax, epoch)
    if (ledger.length < this.order.length)
      throw new ComplianceViolation(
        `server ${serverId} leads epoch ${epoch} with only ${ledger.length} of ${this.order.length} delivered transactions`,
      )
    ledger.forEach((proposal, position) => this.has(serverId, position, transactionOf(proposal)))
  }

  learningStarted(serverId: number, ledger: readonly Proposal[]): void {
    if (ledger.length > this.order.length)
      throw new ComplianceViolation(
        `server ${serverId} starts following with ${ledger.length} transactions, but ${this.order.length} were delivered`,
      )
    ledger.forEach((proposal, position) => this.has(serverId, position, transactionOf(proposal)))
  }

  /** A server has a transaction at a position, as delivered. */
  has(serverId: number, position: number, transaction: Transaction): void {
    const fixed = this.order[position]
    if (fixed === undefined) return this.#fix(serverId, position, transaction)
    if (fixed.zxid !== transaction.zxid || fixed.text !== transaction.text)
      throw new ComplianceViolation(
        `server ${serverId} has ${show(transaction)} at position ${position}, where ${show(fixed)} was delivered`,
      )
  }

  #fix(serverId: number, position: number, transaction: Transaction): void {
    const last = this.order.at(-1)
    if (position !== this.order.length)
      throw new ComplianceViolation(
        `server ${serverId} has ${show(transaction)} at position ${position}, but the next position is ${this.order.length}`,
      )
    if (last !== undefined && transaction.zxid <= last.zxid)
      throw new ComplianceViolation(
        `server ${serverId} has ${show(transaction)} after ${show(last)}`,
      )
    const { voters, isDurable } = this.#parts
    const durableAt = voters.filter((voter) => isDurable(voter, transaction.zxid))
    if (2 * durableAt.length <= voters.length)
      throw new ComplianceViolation(
        `server ${serverId} delivers ${show(transaction)}, which is on the disks of only [${durableAt.join()}] among the voters [${voters.join()}]`,
      )
    this.order.push(transaction)
  }
}

export function transactionOf({ zxid, bytes }: Proposal): Transaction {
  return { zxid, text: textOf(bytes) }
}

export function show({ zxid, text }: Transaction): string {
  return `"${text}" (epoch ${epochOf(zxid)}, zxid 0x${zxid.toString(16)})`
}
