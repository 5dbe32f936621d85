/** The simulated driver of a replica with peers. It reports role changes, state loads and synchronisations to the checkers. */
import type { Role } from '@quorate/consensus/engine/terms'
import { serverOfLearner } from '@quorate/consensus/parts/peers/diskless-id'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { TermObserver } from '@quorate/replica/composition/server-driver'
import type { ReplicaReport } from '@quorate/replica/driver-port'
import type { Tree } from '@quorate/tree/tree'
import type { TreeView } from '../history/tree-view.ts'
import {
  type LoadCause,
  type ProcessListener,
  SimulatedDriver,
  type SimulatedDriverParts,
} from './simulated-driver.ts'

export interface MemberListener extends ProcessListener {
  /** The log is durable up to here. */
  synced(zxid: Zxid): void
  tailTruncated(zxid: Zxid): void
  loaded(tree: Tree, cause: LoadCause): void
  termStarted(role: Role, epoch: number): void
  termEnded(): void
}

export interface TermDriverParts extends SimulatedDriverParts {
  readonly viewTree: (tree: Tree) => TreeView
  readonly nameOf: (serverId: number) => string
  readonly listener: MemberListener
}

/** A server that is slow to load stays down for up to 2 s after each report of its progress, and an election may follow. */
const slowLoadMs = 3_500

export class TermDriver extends SimulatedDriver implements TermObserver {
  override readonly termObserver: TermObserver = this
  readonly #parts: TermDriverParts

  constructor(parts: TermDriverParts) {
    super(parts)
    this.#parts = parts
  }

  override report(report: ReplicaReport): void {
    super.report(report)
    const { code, fields = {} } = report
    const { world, host, tickTimeMs } = this.#parts
    if (code === 'LEADER_ZONE_TRANSFER')
      world.observe({
        type: 'leaderMoved',
        server: host.name,
        to: Number(fields['to']),
        tickTimeMs,
      })
    if (code === 'RECOVERY_PROGRESS') world.observe({ type: 'outage', durationMs: slowLoadMs })
    const kind = syncKindOf(code, fields)
    world.reported(kind === undefined ? code : `${code} ${kind}`)
    this.#observeSync(code, fields)
    this.#observeExpiry(code, fields)
  }

  #observeExpiry(code: string, { sessionId }: ReportFields): void {
    if (code !== 'SESSION_EXPIRED' || typeof sessionId !== 'string') return
    const session = BigInt(sessionId) as SessionId
    this.#parts.world.observe({ type: 'sessionExpired', server: this.#parts.host.name, session })
  }

  #observeSync(code: string, { kind, serverId, lastDelivered }: ReportFields): void {
    const { host, world, nameOf } = this.#parts
    const server = host.name
    if (typeof serverId !== 'number') return
    if (code === 'SYNCHRONISING' && isSyncKind(kind))
      world.observe({ type: 'synchronised', server, by: nameOf(serverId), kind })
    if (code === 'HISTORY_FETCHING') {
      world.observe({ type: 'ledgerFetching', server })
      world.observe({ type: 'ledgerRequested', server: nameOf(serverId) })
    }
    if (code !== 'LEARNER_SYNC' || typeof lastDelivered !== 'number') return
    const learner = nameOf(serverOfLearner(serverId))
    const plan = { committedZxid: lastDelivered, sendsSnapshot: kind === 'snap' }
    world.observe({ type: 'syncPlanned', server, learner, ...plan })
  }

  override synced(zxid: Zxid): void {
    super.synced(zxid)
    this.#parts.listener.synced(zxid)
  }

  override tailTruncated(zxid: Zxid): void {
    const { host, world, listener } = this.#parts
    host.note('truncated its log at % and kept its tree', zxid)
    world.reported('HOLD tails truncated')
    world.observe({ type: 'ledgerTruncated', server: host.name, zxid })
    listener.tailTruncated(zxid)
  }

  override loaded(tree: Tree, cause: LoadCause): void {
    const { host, world, listener, viewTree } = this.#parts
    const server = host.name
    host.note('loaded the state at %: %', tree.lastZxid, cause)
    if (cause === 'truncated')
      world.observe({ type: 'ledgerTruncated', server, zxid: tree.lastZxid })
    world.observe({ type: 'loaded', server, cause, view: viewTree(tree) })
    listener.loaded(tree, cause)
  }

  termStarted(role: Role, epoch: number): void {
    const { host, world, listener } = this.#parts
    const { lastZxid } = this.tree
    host.note('is % in epoch % from %', role, epoch, lastZxid)
    this.retention.review(this.journal)
    world.observe({ type: 'termStarted', server: host.name, role, epoch, lastZxid })
    listener.termStarted(role, epoch)
  }

  termEnded(): void {
    const { host, world, listener } = this.#parts
    host.note('stops serving')
    world.observe({ type: 'termEnded', server: host.name })
    listener.termEnded()
  }
}

type ReportFields = NonNullable<ReplicaReport['fields']>

/** The kind of synchronisation, as named in the summary of runs. */
function syncKindOf(
  code: string,
  { kind, peerLastZxid, lastDelivered, outstandingCount }: ReportFields,
): string | undefined {
  if (typeof kind !== 'string') return undefined
  if (code !== 'LEARNER_SYNC') return kind
  if (kind === 'diff' && peerLastZxid === lastDelivered) return 'diff (empty)'
  return kind === 'trunc' && outstandingCount !== 0 ? 'trunc and proposals' : kind
}

function isSyncKind(kind: unknown): kind is 'DIFF' | 'TRUNC' | 'SNAP' {
  return kind === 'DIFF' || kind === 'TRUNC' || kind === 'SNAP'
}
