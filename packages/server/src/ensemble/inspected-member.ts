/** The view of an ensemble member that the four-letter words use. */
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import type { MemberState } from '@quorate/replica/composition/server-replica'
import type {
  EnsembleView,
  LeadingView,
  ServerMode,
} from '../four-letter-words/inspected-server.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import type { Ensemble } from './ensemble.ts'
import type { TermRecord } from './term-record.ts'

const modes: Readonly<Record<MemberState, ServerMode>> = {
  leading: 'leader',
  following: 'follower',
  observing: 'observer',
  'read-only': 'read-only',
  // Never shown: a server that is looking for a leader does not serve.
  looking: 'read-only',
}

export class InspectedMember {
  readonly #driver: ReplicaDriver
  readonly #ensemble: Ensemble

  constructor(driver: ReplicaDriver, ensemble: Ensemble) {
    this.#driver = driver
    this.#ensemble = ensemble
  }

  get mode(): ServerMode {
    return modes[this.#driver.replica.state]
  }

  get terms(): TermRecord {
    return this.#ensemble.terms
  }

  /** When this member began to serve under the current leader, on the monotonic clock. */
  get termStartedAtMs(): number | undefined {
    return this.#driver.replica.state === 'read-only' ? undefined : this.#ensemble.terms.startedAtMs
  }

  get ensemble(): EnsembleView {
    const { config, memberships } = this.#ensemble
    const { committed } = memberships
    const own = committed.memberById.get(config.serverId)
    const { state } = this.#driver.replica
    const status = this.#driver.replica.engineStatus()
    const servesObservers = state === 'following' && config.zab.hasObserverMasters
    return {
      consensus: config.consensus,
      leaderId: status?.leaderId,
      memberById: committed.memberById,
      observerIds: (status?.learners ?? [])
        .filter(({ isFed, isObserver }) => isFed && isObserver)
        .map(({ serverId }) => serverId),
      initLimit: config.zab.initLimit,
      syncLimit: config.zab.syncLimit,
      electionPorts: own?.electionAddresses.map(({ port }) => port) ?? [],
      quorumPorts: own?.quorumAddresses.map(({ port }) => port) ?? [],
      isObserver: own?.isVoter === false,
      membershipText: committed.text,
      voterCount: [...committed.memberById.values()].filter(({ isVoter }) => isVoter).length,
      peerState: `${state} - broadcast`,
      leading: status?.state === 'leading' ? this.#leading(status) : undefined,
      observerMasterId: status?.observerMasterId,
      servedObserverCount: servesObservers
        ? status?.learners.filter(({ isFed }) => isFed).length
        : undefined,
    }
  }

  #leading({ learners, pendingSyncCount }: EngineStatus): LeadingView {
    const { proposalSizes, startedAtMs } = this.#ensemble.terms
    const followers = learners.filter(({ isFed, isObserver }) => isFed && !isObserver)
    const { last, min, max } = proposalSizes
    return {
      learnerCount: learners.length,
      followerCount: followers.length,
      nonVoterCount: followers.filter(({ isVoter }) => !isVoter).length,
      observerCount: learners.filter(({ isFed, isObserver }) => isFed && isObserver).length,
      pendingSyncCount,
      leadingForMs: this.#driver.monotonicMs - startedAtMs,
      proposalBytes: { last, min, max },
    }
  }
}
