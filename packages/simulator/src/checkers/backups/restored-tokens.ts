import { ErrorCode } from '@quorate/protocol/client/error-code'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * Fencing tokens never repeat. One instance sees all ensembles of a run.
 *
 * 1. Whatever part of the directory a restore names, it chooses an epoch above the tokens of every ensemble that has a backup there.
 * 2. A write to a restored ensemble gets a higher token than any earlier ensemble has issued.
 */
export class RestoredTokens implements Checker {
  readonly name = 'restored-tokens'
  readonly reads: Checker['reads'] = ['ensembleStarted', 'replied', 'restored']
  /** By the number of the ensemble. */
  readonly #highestTokens: Zxid[] = []

  observe(observation: Observation): string | undefined {
    const tokens = this.#highestTokens
    if (observation.type === 'ensembleStarted') tokens.push(0)
    if (observation.type === 'restored') {
      const { command, epoch, archivedEnsembles } = observation
      const token = Math.max(...Array.from(archivedEnsembles, (number) => tokens[number]!))
      if (epoch > epochOf(token)) return undefined
      return `${command} chooses epoch ${epoch}, although a client has the token ${formatZxid(token)}`
    }
    if (observation.type !== 'replied' || observation.err !== ErrorCode.Ok) return undefined
    const token = observation.answer.stat?.mzxid
    if (token === undefined || observation.operation?.type !== 'setData') return undefined
    const earlier = Math.max(0, ...tokens.slice(0, -1))
    tokens.push(Math.max(tokens.pop()!, token))
    if (token > earlier) return undefined
    return `${observation.client} gets the token ${formatZxid(token)}, although an earlier ensemble has issued ${formatZxid(earlier)}`
  }
}
