/** A replica with peers: it runs a replicated engine, shows the membership to clients, and may serve reads while it has no leader. */
import { createEngine } from '@quorate/consensus/create-engine'
import type { ConsensusName, Engine } from '@quorate/consensus/engine/engine'
import type { EngineOptions } from '@quorate/consensus/engine/engine-options'
import type { EnginePorts } from '@quorate/consensus/engine/engine-ports'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { membershipInNode } from '@quorate/consensus/quorum/parse-membership'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { isWellFormedTxn } from '@quorate/protocol/txn/txn-structure'
import type { Deployment } from '../composition/deployment.ts'
import { changeJournalOf, type DiskStorage, ledgerOptionsOf } from '../composition/disk-storage.ts'
import { DriverClock, type PeerDriver } from '../composition/server-driver.ts'
import type { TermHost } from '../composition/term-host.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import { DiskLedger } from '../persistence/disk-ledger.ts'
import type { DiskLedgerOptions } from '../persistence/disk-ledger-options.ts'
import { DisklessLedger } from '../persistence/diskless-ledger.ts'
import type { MemberLedger } from '../persistence/member-ledger.ts'
import { PeriodicSnapshots } from '../persistence/periodic-snapshots.ts'
import { ReadOnlyAuthority } from '../roles/read-only-authority.ts'
import { DamageSurvey } from './damage-survey.ts'
import { HeldLink } from './held-link.ts'
import type { LeaderZone } from './leader-zone/member-reports.ts'

export interface EnsembleParts {
  readonly consensus: ConsensusName
  /** The engine's options. Their server ID and tick time must match the replica's. */
  readonly engine: Omit<EngineOptions, 'isDiskless'>
  /** Whether clients may read while there is no leader (`readonlymode.enabled`). */
  readonly isReadOnlyModeEnabled: boolean
  readonly peers: PeerDriver
  /** `quorate.leaderZone`. Default: no server is preferred. */
  readonly leaderZone?: LeaderZone | undefined
  /** Replaces the engine, for `quorate shadow`. */
  readonly createEngine?: (
    name: ConsensusName,
    options: EngineOptions,
    ports: EnginePorts,
  ) => Engine
}

/** A server looks for a leader at least this long before it serves read-only clients, however short its tick. */
const readOnlyDelayMsMin = 2_000

export class EnsembleDeployment implements Deployment {
  readonly isStandalone = false
  readonly ledger: MemberLedger
  readonly snapshots: PeriodicSnapshots | undefined
  readonly #terms: TermHost
  readonly #parts: EnsembleParts
  readonly #isDiskless: boolean
  readonly #diskLedger: DiskLedger | undefined
  readonly #survey: DamageSurvey
  /** The links that have got the reply to a reconfiguration in this event-loop iteration. */
  readonly #newlyHeld: HeldLink[] = []
  /** The connections whose links have passed on their held output in this event-loop iteration. */
  readonly #newlyReleased: ClientConnection[] = []
  #startTimer: Appointment | undefined
  #lookingSinceMs: number | undefined

  constructor(terms: TermHost, storage: DiskStorage, parts: EnsembleParts, isDiskless: boolean) {
    this.#terms = terms
    this.#parts = parts
    this.#survey = new DamageSurvey(terms, parts.peers.memberships)
    this.#isDiskless = isDiskless
    const options: DiskLedgerOptions = {
      ...ledgerOptionsOf(storage, terms, changeJournalOf(storage, terms, { isDiskless })),
      membershipWrites: parts.peers.membershipWrites,
      recentCountMax: parts.engine.commitLogCount,
      // The engine copies them, and both copies must fit.
      recentBytesMax: parts.engine.commitLogBytesMax && parts.engine.commitLogBytesMax / 2,
      keepsEpochFiles: parts.consensus === 'zab',
      consensus: parts.consensus,
      get awaitsLostState() {
        return hasQuorumOfPeers(parts)
      },
      commitsSessions: !terms.options.localSessionsEnabled && terms.options.group === undefined,
      // The repair that keeps the files is that of a Zab voter.
      get keepsCommitted() {
        const isVoter = parts.peers.memberships.committed.quorums.isVoter(parts.engine.serverId)
        return parts.consensus === 'zab' && isVoter && hasQuorumOfPeers(parts)
      },
      failed: (error) => terms.driver.failed(error),
    }
    if (isDiskless) this.ledger = new DisklessLedger(options)
    else {
      const ledger = new DiskLedger(options)
      this.ledger = this.#diskLedger = ledger
      this.snapshots = new PeriodicSnapshots(terms.options, terms.driver, ledger)
    }
  }

  get repair(): Deployment['repair'] {
    return this.#diskLedger?.repair
  }

  get canRepair(): boolean {
    return !this.#isDiskless && hasQuorumOfPeers(this.#parts)
  }

  condemn(reason: string, done: () => void): void {
    this.#diskLedger!.condemn(reason, done)
  }

  createEngine(): Engine {
    const { ledger } = this
    const { consensus, engine, peers } = this.#parts
    const { options, driver } = this.#terms
    const create: EnsembleParts['createEngine'] = this.#parts.createEngine ?? createEngine
    return create(
      consensus,
      { ...engine, isDiskless: this.#isDiskless },
      {
        clock: new DriverClock(driver),
        log: ledger,
        snapshots: this.#terms.digests?.guard(ledger) ?? ledger,
        hardState: ledger,
        memberships: peers.memberships,
        host: this.#terms,
        isWellFormed: isWellFormedTxn,
        dial: (port, serverId, listener, addresses) =>
          peers.dial(port, serverId, listener, addresses),
        report: (report) => driver.report(report),
        random: options.random,
      },
    )
  }

  /**
   * A Zab server that has forgotten its promises waits until every prospective leader that counts on one has timed out. With three voters
   * there can be none, since both others must follow the leader that repairs it. Raft and Paxos wait when they admit a server.
   */
  start(engine: Engine): void {
    const { consensus, peers, engine: options } = this.#parts
    const hasManyVoters = peers.memberships.committed.quorums.voterIds.length > 3
    if (consensus === 'zab' && hasManyVoters && this.#diskLedger?.hasLostPromises === true) {
      const delayMs = options.initLimit * options.tickTimeMs
      this.#startTimer = this.#terms.driver.after(delayMs, () => engine.start())
    } else engine.start()
  }

  /** The service goes first, so that the requests it resumes share this iteration's fsync and packets. */
  turnEnded(engine: Engine): void {
    this.#endTurnOfLinks()
    if (this.#newlyReleased.length > 0) this.#resumeReleased()
    this.#terms.service?.turnEnded()
    engine.turnEnded()
    this.snapshots?.takeDue()
  }

  /** Starts the read-only service when the server has been without a leader for long enough. */
  ticked(engine: Engine): void {
    this.#survey.ticked(engine.state === 'looking' ? this.repair?.damage : undefined)
    if (!this.#parts.isReadOnlyModeEnabled) return
    if (engine.state !== 'looking') {
      this.#lookingSinceMs = undefined
      return
    }
    const { driver, options, service } = this.#terms
    const { monotonicMs } = driver
    this.#lookingSinceMs ??= monotonicMs
    const delayMs = Math.max(readOnlyDelayMsMin, options.tickTimeMs)
    if (service !== undefined || monotonicMs - this.#lookingSinceMs < delayMs) return
    // Do not serve yet if the engine may still change or reload the tree.
    if (engine.isSettling || this.ledger.needsSnapshot) return
    // Clients may have seen the end of the log on other servers.
    engine.applyLog()
    assertInvariant(this.repair?.damage === undefined, 'a damaged member serves no reads')
    this.#terms.serve((parts) => new ReadOnlyAuthority(parts))
  }

  /** Does not wait for writes in flight, because clients can learn their outcome from another server. */
  drain(done: () => void): void {
    this.#endTurnOfLinks()
    done()
  }

  close(done: () => void): void {
    this.#startTimer?.cancel()
    this.ledger.close(done)
  }

  serviceStarting(): void {
    this.membershipChanged(this.#parts.peers.memberships.committed.text)
  }

  termStarted(): void {
    this.#lookingSinceMs = undefined
    this.#diskLedger?.endRepair()
    const { driver, tree } = this.#terms
    const { lostAclIds } = tree
    if (lostAclIds.length > 0)
      driver.report({
        level: 'warn',
        code: 'ACL_LOST',
        message:
          'Some nodes refer to ACLs that are missing from the snapshot. These nodes are inaccessible ' +
          'until a superuser sets their ACLs.',
        fields: { aclIds: lostAclIds.slice(0, 16) },
      })
    if (this.#isDiskless)
      driver.report({
        level: 'warn',
        code: 'SERVING_WITHOUT_DISK',
        message:
          'The disk is full. This server is acting as an observer: it serves reads and forwards writes, but does not vote or count ' +
          'towards commits. It resumes its normal role when disk space is available.',
      })
  }

  /**
   * Shows the membership in `/zookeeper/config`, which no transaction fills before the first reconfiguration. If the znode has a newer
   * membership, it is kept: this server has yet to learn that it is active, and a further proposal would leave no other copy of it.
   */
  membershipChanged(text: string): void {
    const { engine, peers } = this.#parts
    const { version } = peers.memberships.committed
    const inState = engine.reconfigEnabled
      ? membershipInNode(this.ledger.membershipText)
      : undefined
    if (inState !== undefined && inState.version > version) return
    this.ledger.tree.showMembership(utf8Encode(text), version)
  }

  reconfigAnswered(connection: ClientConnection): void {
    const { membershipWrites } = this.#parts.peers
    const link =
      connection.link instanceof HeldLink
        ? connection.link
        : new HeldLink(connection.link, {
            membershipWrites,
            released: () => {
              this.#newlyReleased.push(connection)
              this.#terms.requestTurnEnd()
            },
          })
    connection.link = link
    link.hold()
    this.#newlyHeld.push(link)
    this.#terms.requestTurnEnd()
  }

  #endTurnOfLinks(): void {
    while (this.#newlyHeld.length > 0) this.#newlyHeld.pop()!.turnEnded()
  }

  /** A socket that takes the released output at once does not report that it has drained. */
  #resumeReleased(): void {
    const { connectedService, options } = this.#terms
    for (const connection of this.#newlyReleased.splice(0))
      if (!connection.isClosed && connection.link.queuedBytes <= options.queuedReplyBytesMax)
        connectedService?.drained(connection)
  }
}

/** Whether the other voters can elect a leader. */
function hasQuorumOfPeers({ peers, engine }: EnsembleParts): boolean {
  return peers.memberships.committed.quorums.isQuorum((id) => id !== engine.serverId)
}
