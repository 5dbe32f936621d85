/**
 * The commands of transcripts of Zab, Raft and Paxos. Zab's elections take place, and are not traced.
 *
 *     servers 1 2 3 [observers 4] [window=3] [diskPart=0.33] [counterMax=9] [forceSnapshot] [reconfig]
 *         [masters]             followers serve observers
 *         [groups=1,2,3/4/5]    a quorum is a majority of most groups
 *     server 4                      one more, which is no member yet
 *     ledger 2 log=1:1-1:4,2:1 [snapshot=1:0] [epoch=2] [accepted=2] [sizes=100,30]     bytes of its snapshot and log
 *     start 1 2 | crash 1
 *     run 300                       ms of virtual time
 *     until 1 2 serve | until 3 leads | until 1 looks | until 1 2 2:4       …the last they applied
 *     submit 3 a b                  the leader proposes
 *     hold 1->3 | release 1->3      what is written there waits, or leaves
 *     hold-disk 1 | complete 1 [2] | release-disk 1
 *     cut 1-3 | heal 1-3
 *     sync 1 | forward 1 | touch 1 7 | revalidate 1 7 | confirm 3
 *     reconfigure 3 add=4,5:observer remove=2 | reconfigure 3 members=1,2:observer
 *     transfer 1 2                  the leader hands over
 *     pings on                      they are traced, too; heartbeats never are
 *     state | logs
 *     messages off                  only events are traced, until `messages on`
 *
 * For Raft and Paxos only. In `history`, `epoch` is the term or the promised ballot, and `accepted` the accepted ballot.
 *
 *     favour 3                      its random delays are the shortest; by default those of the lowest ID are
 *     until 2 appends 2:4           …to its log, durably or not
 *     wipe 2                        the disk is replaced by an empty one
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { memberHardState } from '../../src/engine/hard-state.ts'
import type { ForwardedRequest, LearnerTerm, Proposal } from '../../src/engine/terms.ts'
import type { Membership } from '../../src/quorum/membership.ts'
import type { ZabOptions } from '../../src/zab/zab-ports.ts'
import { zxidText } from '../world/memory-ledger.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { MessageTrace } from './message-trace.ts'
import { PacketTrace } from './packet-trace.ts'
import { type Command, pairIn, TranscriptPlayer, valuesIn, zxidIn, zxidsIn } from './transcript.ts'
import { textTransaction } from '../world/transactions.ts'
import { membershipOf, serverLine } from '../world/memberships.ts'
import type { MemoryServer } from '../world/memory-server.ts'

export class EnsembleTranscript extends TranscriptPlayer {
  readonly #traces = new Map<string, PacketTrace | MessageTrace>()
  #areMessagesShown = true
  #favoured: number | undefined
  #arePingsShown = false
  #membership: Membership | undefined
  #options: Partial<ZabOptions> = {}
  readonly #consensus: 'raft' | 'paxos' | undefined
  readonly #world: MemoryEnsemble
  protected readonly commands: ReadonlyMap<string, Command> = new Map<string, Command>([
    ['servers', (words) => this.#servers(words)],
    ['server', ([id]) => this.#add(Number(id))],
    ['history', (words) => this.#ledger(words)],
    ['start', (words) => words.forEach((id) => this.#at(id).start())],
    ['crash', (words) => words.forEach((id) => this.#at(id).crash())],
    ['run', ([ms]) => this.#world.run(Number(ms))],
    ['until', (words) => this.#until(words)],
    ['submit', ([id, ...texts]) => texts.forEach((text) => this.#at(id).submit(text))],
    ['hold', (words) => words.forEach((path) => this.#world.hold(...pairIn(path)))],
    ['release', (words) => words.forEach((path) => this.#world.release(...pairIn(path)))],
    ['hold-disk', (words) => words.forEach((id) => (this.#at(id).isDiskHeld = true))],
    ['complete', ([id, count]) => this.#complete(this.#at(id), Number(count ?? 1))],
    ['release-disk', (words) => words.forEach((id) => this.#at(id).releaseDisk())],
    ['cut', ([pair]) => this.#world.cut(...pairIn(pair))],
    ['heal', ([pair]) => this.#world.heal(...pairIn(pair))],
    ['sync', ([id]) => this.#learnerTerm(id).sync(requestOf(OpCode.sync))],
    ['forward', ([id]) => this.#learnerTerm(id).forward(requestOf(OpCode.create))],
    ['touch', ([id, session]) => this.#at(id).touch(BigInt(session), 4_000)],
    ['revalidate', ([id, session]) => this.#revalidate(id, session)],
    ['confirm', ([id]) => this.#confirm(this.#at(id))],
    ['reconfigure', (words) => this.#reconfigure(words)],
    ['pings', ([word]) => (this.#arePingsShown = word === 'on')],
    ['messages', ([word]) => (this.#areMessagesShown = word === 'on')],
    ['favour', ([id]) => (this.#favoured = Number(id))],
    ['wipe', ([id]) => this.#at(id).ledger.wipe()],
    ['transfer', ([id, to]) => this.#transfer(this.#at(id), Number(to))],
    ['state', () => this.#state()],
    ['logs', () => this.#logs()],
  ])

  constructor(consensus?: 'raft' | 'paxos') {
    super()
    this.#consensus = consensus
    this.#world = new MemoryEnsemble({
      consensus,
      random: (id) => (id === this.#favoured ? 0 : 0.4 + id / 20),
      observer: {
        sent: (from, to, bytes, connection) => this.#sent(from, to, bytes, connection),
        completed: (id, operation) => this.trace(`${id} ${operation}`),
        termStarted: (id, term) => this.trace(`${id} serves: ${term.role}, epoch ${term.epoch}`),
        termEnded: (id, reason) => this.trace(`${id} serves no more: ${reason}`),
        delivered: (id, proposal) => this.trace(`${id} delivers ${zxidText(proposal.zxid)}`),
        hostCalled: (id, what) => this.trace(`${id} is told: ${what}`),
        membershipChanged: (id, text) => this.trace(`${id} activates ${membersText(text)}`),
        reported: (id, { code, message }) => {
          if (shownReports.has(code)) this.trace(`${id} reports ${code}: ${message}`)
        },
      },
    })
  }

  #sent(from: number, to: number, bytes: Uint8Array, connection: number): void {
    const key = `${connection} ${from}`
    let trace = this.#traces.get(key)
    if (trace === undefined) {
      const consensus = this.#consensus
      const arePingsShown = (): boolean => this.#arePingsShown
      trace =
        consensus === undefined
          ? new PacketTrace(arePingsShown)
          : new MessageTrace(consensus, arePingsShown)
      this.#traces.set(key, trace)
    }
    const text = trace.take(bytes).join(' · ')
    if (text !== '' && this.#areMessagesShown) this.traceMessage(from, to, text)
  }

  #at(id: string): MemoryServer {
    return this.#world.server(Number(id))
  }

  #learnerTerm(id: string): LearnerTerm {
    const { term } = this.#at(id)
    if (term === undefined || term.role === 'leading') throw new Error(`${id} is no learner`)
    return term
  }

  #servers(words: readonly string[]): void {
    const values = valuesIn(words)
    const names = words.filter((word) => !word.includes('='))
    const observersAt = names.indexOf('observers')
    const ids = names.map(Number).filter((id) => id > 0)
    const observers =
      observersAt === -1 ? [] : ids.filter((id) => names.indexOf(`${id}`) > observersAt)
    const voters = ids.filter((id) => !observers.includes(id))
    const groups = values
      .get('groups')
      ?.split('/')
      .map((group) => group.split(',').map(Number))
    this.#membership = membershipOf({ voters, observers, groups })
    this.#options = {
      commitLogCount: Number(values.get('window') ?? 500),
      snapshotSizeFactor: Number(values.get('diskPart') ?? 0.33),
      zxidCounterMax: Number(values.get('counterMax') ?? 0xffff_fffe),
      forceSnapshotSync: names.includes('forceSnapshot'),
      reconfigEnabled: names.includes('reconfig'),
      hasObserverMasters: names.includes('masters'),
      standaloneEnabled: false,
    }
    for (const id of ids) this.#add(id)
  }

  #add(id: number): void {
    const server = this.#world.add(id, this.#membership!, this.#options)
    server.ledger.recentCountMax = this.#options.commitLogCount!
  }

  #ledger([id, ...words]: readonly string[]): void {
    const values = valuesIn(words)
    const { ledger } = this.#at(id)
    const log = zxidsIn(values.get('log') ?? '').map(proposalOf)
    const snapshotZxid = zxidIn(values.get('snapshot') ?? '0:0')
    const currentEpoch = Number(values.get('epoch') ?? 0)
    const acceptedEpoch = Number(values.get('accepted') ?? currentEpoch)
    const [snapshotBytes, logBytes] = (values.get('sizes') ?? '0,0').split(',').map(Number)
    const snapshot = snapshotZxid === 0 ? [] : [proposalOf(snapshotZxid)]
    ledger.sizes = { snapshotBytes, logBytes }
    ledger.plant({ log, snapshot, snapshotZxid, currentEpoch, acceptedEpoch })
    const engine = this.#consensus
    if (engine === undefined) return
    const state = memberHardState({ engine, clusterId: '0123456789abcdef', epoch: currentEpoch })
    ledger.hardState = engine === 'raft' ? state : { ...state, acceptedEpoch }
  }

  #until(words: readonly string[]): void {
    const what = words.at(-1)!
    const servers = words.map(Number).filter((id) => id > 0)
    const isSo = (id: number): boolean => {
      const { term, engine, ledger } = this.#world.server(id)
      if (words.includes('appends')) return ledger.lastZxid === zxidIn(what)
      if (what === 'serve') return term !== undefined
      if (what === 'leads') return term?.role === 'leading'
      if (what === 'looks') return engine?.state === 'looking' && term === undefined
      return ledger.applied.at(-1)?.zxid === zxidIn(what)
    }
    this.#world.runUntil(() => servers.every(isSo))
  }

  #complete(server: MemoryServer, count: number): void {
    for (let i = 0; i < count; i++)
      if (!server.completeNext()) throw new Error(`no operation of server ${server.id} waits`)
  }

  #revalidate(id: string, session: string): void {
    this.#learnerTerm(id).revalidate(BigInt(session) as SessionId, 4_000)
  }

  #transfer({ engine, member }: MemoryServer, successorId: number): void {
    if ((engine ?? member)?.transferLeadership(successorId) !== true) this.trace('refused')
  }

  #confirm(server: MemoryServer): void {
    const { term } = server
    if (term?.role !== 'leading') throw new Error(`${server.id} does not lead`)
    term.confirmLeadership(() => this.trace(`${server.id} is confirmed`))
  }

  #reconfigure([id, ...words]: readonly string[]): void {
    const values = valuesIn(words)
    const joining = values.get('add')
    const newMembers = values.get('members')
    const outcome = this.#at(id).reconfigure({
      joining: joining === undefined ? undefined : serverLines(joining),
      leaving: values.get('remove'),
      newMembers: newMembers === undefined ? undefined : serverLines(newMembers),
    })
    if (outcome < 0) this.trace(`refused: ${nameOfError(outcome)}`)
  }

  #state(): void {
    for (const { id, isUp, term, engine, member, waitingOperations } of this.#world.servers) {
      const role =
        term === undefined ? `${(engine ?? member)?.state}` : `${term.role}, epoch ${term.epoch}`
      const waits = waitingOperations.length === 0 ? '' : `; waits: ${waitingOperations.join(', ')}`
      this.trace(`${id} ${isUp ? role : 'down'}${waits}`)
    }
  }

  #logs(): void {
    for (const { id, ledger } of this.#world.servers) {
      const applied = ledger.applied.map(({ zxid }) => zxidText(zxid)).join(' ')
      const log = ledger.log.map(({ zxid }) => zxidText(zxid)).join(' ')
      const same = log === applied || ledger.snapshotZxid > 0 ? '' : `; log ${log}`
      const behind = ledger.snapshotZxid > 0 ? `; log behind ${zxidText(ledger.snapshotZxid)}` : ''
      const { epoch, acceptedEpoch, engine } = ledger.hardState ?? {
        engine: 'zab',
        epoch: ledger.currentEpoch,
        acceptedEpoch: ledger.acceptedEpoch,
      }
      const epochs =
        engine === 'raft' ? `term ${epoch}` : `epoch ${epoch}, accepted ${acceptedEpoch}`
      this.trace(`${id} ${applied}${same}${behind}; ${epochs}`)
    }
  }
}

/** Reports that say why something comes to an end, and how learners are synchronised. */
const shownReports: ReadonlySet<string> = new Set([
  'LEARNER_LEFT',
  'LEADER_WITHOUT_QUORUM',
  'LEADER_HANDED_OVER',
  'LEADER_LOST',
  'LEADER_SILENT',
  'LEADER_BROKEN',
  'EPOCH_BEHIND',
  'EPOCH_STALE',
  'PROPOSAL_GAP',
  'COMMIT_OUT_OF_ORDER',
  'MEMBERSHIP_CHANGED',
  'ZXID_ROLLOVER',
])

/** Out of `1,2:observer`. */
function serverLines(text: string): string {
  return text
    .split(',')
    .map((word) =>
      serverLine(
        Number.parseInt(word, 10),
        word.endsWith(':observer') ? 'observer' : 'participant',
      ),
    )
    .join(',')
}

function proposalOf(zxid: Zxid): Proposal {
  return { zxid, bytes: textTransaction(zxid, `t${zxidText(zxid)}`) }
}

function requestOf(type: number): ForwardedRequest {
  return {
    session: 7n as SessionId,
    cxid: 1,
    type,
    body: new Uint8Array([0, 0, 0, 0]),
    identities: [{ scheme: 'ip', id: '127.0.0.1' }],
  }
}

function membersText(text: string): string {
  const members = [...text.matchAll(/server\.(\d+)=.*:(participant|observer)/g)].map(
    ([, id, role]) => (role === 'observer' ? `${id} (observer)` : id),
  )
  const version = Number.parseInt(/version=(.*)/.exec(text)![1], 16)
  return `version ${zxidText(version)}: ${members.join(' ')}`
}

function nameOfError(code: number): string {
  return Object.entries(ErrorCode).find(([, value]) => value === code)?.[0] ?? `${code}`
}
