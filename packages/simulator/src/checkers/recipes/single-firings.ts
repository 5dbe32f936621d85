import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { Observation } from '../../history/observation.ts'
import { CommittedCursor, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { effectiveBodies } from '../../history/txn-steps.ts'
import type { Checker } from '../checker.ts'

interface Claim {
  readonly key: string
  readonly id: string
}

/** The claims in the value of a job's record, oldest first. */
export function claimsIn(data: Uint8Array): readonly Claim[] {
  return (JSON.parse(utf8Decode(data)) as { readonly firings: readonly Claim[] }).firings
}

/**
 * Each firing of a scheduled job runs in the one process whose claim was committed first.
 *
 * 1. No firing runs twice.
 * 2. A process runs a firing only if the first committed claim is its own.
 * 3. A process leaves a firing to others only if the first committed claim is another's. Otherwise nobody would run it.
 */
export class SingleFirings implements Checker {
  readonly name = 'single-firings'
  readonly reads: Checker['reads'] = ['fired']
  readonly #cursor: CommittedCursor
  readonly #path: string
  readonly #recordPath: string
  readonly #claimantByKey = new Map<string, string>()
  readonly #runnerByKey = new Map<string, string>()

  constructor(chronicle: TxnChronicle, { path }: { readonly path: string }) {
    this.#cursor = new CommittedCursor(chronicle)
    this.#path = path
    this.#recordPath = `${path}/firings`
  }

  observe(observation: Observation): string | undefined {
    if (observation.type !== 'fired' || observation.path !== this.#path) return undefined
    const { id, key, hasRun } = observation
    if (key === undefined) return undefined
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next())
      for (const body of effectiveBodies(next.txn)) this.#committed(body)
    return hasRun ? this.#ran({ id, key }) : this.#left({ id, key })
  }

  #committed(body: TxnBody): void {
    if (body.type !== OpCode.setData || body.path !== this.#recordPath || body.data === null) return
    for (const { key, id } of claimsIn(body.data))
      if (!this.#claimantByKey.has(key)) this.#claimantByKey.set(key, id)
  }

  #ran({ id, key }: Claim): string | undefined {
    const earlier = this.#runnerByKey.get(key)
    if (earlier !== undefined) return `${id} runs the firing ${key}, which ${earlier} has run`
    this.#runnerByKey.set(key, id)
    const claimant = this.#claimantByKey.get(key)
    if (claimant === id) return undefined
    return `${id} runs the firing ${key}, which ${claimant ?? 'nobody'} has claimed`
  }

  #left({ id, key }: Claim): string | undefined {
    const claimant = this.#claimantByKey.get(key)
    if (claimant !== undefined && claimant !== id) return undefined
    return `${id} leaves the firing ${key} to others, but ${claimant ?? 'nobody'} has claimed it`
  }
}
