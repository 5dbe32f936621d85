import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { usPerMs } from '../../world.ts'

/** No server becomes read-only sooner after its term, however its clock drifts. */
const readOnlyDelayUs = 1_900 * usPerMs

/**
 * A reload disconnects all clients of a replica. After a term, a truncation may cause one only if it removes a transaction that the replica
 * had a reason to apply: it has taken part in a new epoch, begun to synchronise, been asked for its history, or become read-only.
 */
export class NeedlessReloads {
  /** The observations that {@link observe} needs. */
  static readonly reads: readonly Observation['type'][] = [
    'termEnded',
    'serverEnded',
    'proposed',
    'applied',
    'ledgerTruncated',
    'loaded',
    'synchronised',
    'ledgerRequested',
    'epochOnDisk',
    'hardStateOnDisk',
  ]

  #loggedZxid: Zxid = 0
  /** Whether the last truncation removed anything. A stored tree is also reloaded when one is refused. */
  #hasShrunk = false
  #mayApplyFromUs = 0
  /** The last transaction that the replica has applied for a reason. A load applies the whole log. */
  #justifiedZxid: Zxid = Infinity

  /** Takes the observations of one replica. */
  observe(observation: Observation, atUs: number): string | undefined {
    switch (observation.type) {
      case 'termEnded':
        this.#mayApplyFromUs = atUs + readOnlyDelayUs
        break
      case 'serverEnded':
      case 'synchronised':
      case 'ledgerRequested':
      case 'hardStateOnDisk':
        this.#mayApplyFromUs = 0
        break
      case 'epochOnDisk':
        // A new Zab leader applies its log while it is still storing the epoch.
        this.#justifiedZxid = this.#loggedZxid
        this.#mayApplyFromUs = 0
        break
      case 'proposed':
        this.#loggedZxid = observation.zxid
        break
      case 'ledgerTruncated':
        this.#hasShrunk = observation.zxid < this.#loggedZxid
        this.#loggedZxid = observation.zxid
        break
      case 'applied':
        if (!observation.isReplay && atUs >= this.#mayApplyFromUs)
          this.#justifiedZxid = observation.zxid
        break
      case 'loaded': {
        const { lastZxid } = observation.view
        const isNeedless = this.#justifiedZxid <= lastZxid && this.#hasShrunk
        this.#justifiedZxid = this.#loggedZxid = lastZxid
        if (observation.cause === 'truncated' && isNeedless)
          return `releases its clients and reloads its tree at ${formatZxid(lastZxid)}, but had no reason to apply a later transaction`
        break
      }
      default:
    }
    return undefined
  }
}
