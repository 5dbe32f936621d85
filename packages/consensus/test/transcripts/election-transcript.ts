/**
 * The commands of election transcripts.
 *
 *     servers 1 2 3 [observers 4 5] [groups 1,2,3 4,5,6] [weights 1=0 2=3]
 *     ledger 2 epoch=1 zxid=1:5          zxid=none: its data are gone
 *     part 3 elector                      what it contributes from its next start on
 *     start 1 2                           begin an election, or the next round
 *     deliver all | deliver 1->2 3->1     the oldest message of each path
 *     drop 1->2                           messages in flight there are lost
 *     disconnect 1-2 | cut 1-2 | heal 1-2
 *     crash 1
 *     advance 200                         ms of virtual time
 *     active 1 2 epoch=3                  discovery is over: they are active in this epoch
 *     tell 9->1 looking leader=9 epoch=9 zxid=9:9 round=9 [version=0]
 *     membership 5 of 1 2 version=100 voters 1 2 4 [observers 3]   …committed there, or `proposed` instead of `of`
 *     activate 1 2                        a membership has become active there: rounds and connections are reset
 *     designate 2 of 1 2 3                these have 2 for their leader, as a reconfiguration says so
 *     state
 */
import { type Notification, noVote, PeerState } from '@quorate/protocol/peer/notification'
import { isFollower, type Membership } from '../../src/quorum/membership.ts'
import type { ElectionPart } from '../../src/zab/election/election-ports.ts'
import type { FastLeaderElection } from '../../src/zab/election/fast-leader-election.ts'
import type { Vote } from '../../src/zab/election/vote.ts'
import { membershipOf, type MembershipShape } from '../world/memberships.ts'
import { ElectionWorld, type Message } from '../zab/election/election-world.ts'
import { type Command, pairIn, TranscriptPlayer, valuesIn, zxidIn } from './transcript.ts'
import { zxidText } from '../world/memory-ledger.ts'

export class ElectionTranscript extends TranscriptPlayer {
  #world: ElectionWorld | undefined
  protected readonly commands: ReadonlyMap<string, Command> = new Map<string, Command>([
    ['servers', (words) => this.#servers(words)],
    ['history', (words) => this.#ledger(words)],
    ['part', ([id, part]) => this.#part(Number(id), part as ElectionPart)],
    ['start', (words) => words.forEach((id) => this.#here.start(Number(id)))],
    ['crash', (words) => words.forEach((id) => this.#here.crash(Number(id)))],
    ['deliver', (words) => this.#deliver(words)],
    ['drop', (words) => this.#drop(words)],
    ['disconnect', (words) => this.#here.disconnect(...pairIn(words[0]))],
    ['cut', (words) => this.#here.cut(...pairIn(words[0]))],
    ['heal', (words) => this.#here.heal(...pairIn(words[0]))],
    ['advance', (words) => this.#here.run(Number(words[0]))],
    ['active', (words) => this.#active(words)],
    ['tell', (words) => this.#tell(words)],
    ['membership', (words) => this.#membership(words)],
    ['activate', (words) => words.forEach((id) => this.#machine(id).restartConnections())],
    ['designate', ([leader, , ...ids]) => ids.forEach((id) => this.#designate(id, Number(leader)))],
    ['state', () => this.#state()],
  ])

  get #here(): ElectionWorld {
    if (this.#world === undefined) throw new Error('a transcript begins with the servers')
    return this.#world
  }

  #servers(words: readonly string[]): void {
    const shape = shapeIn(['voters', ...words])
    this.#world = new ElectionWorld({
      membership: membershipOf(shape),
      serverIds: [...shape.voters, ...(shape.observers ?? [])],
      observer: {
        sent: (from, to, notification) => this.traceMessage(from, to, textOf(notification)),
        heard: (from, to, notification) => {
          this.trace(`${to} hears ${from}: ${textOf(notification)}`)
        },
        decided: (id, state, vote) => this.trace(`${id} decides: ${state}, ${voteText(vote)}`),
        voterLeft: (id, voterId) => this.trace(`${id} sees its voter ${voterId} leave`),
        leaderLeft: (id) => this.trace(`${id} sees its leader leave`),
        connectsToAll: (id) => this.trace(`${id} connects to all`),
        membershipSeen: (id, text) => {
          this.trace(`${id} sees the membership ${/version=.*/.exec(text)?.[0]}`)
        },
        reported: (id, code) => this.trace(`${id} reports ${code}`),
      },
    })
  }

  #ledger([id, ...words]: readonly string[]): void {
    const values = valuesIn(words)
    const server = this.#here.server(Number(id))
    server.ledger = {
      ...server.ledger,
      currentEpoch: Number(values.get('epoch') ?? 0),
      lastZxid: zxidIn(values.get('zxid') ?? '0:0'),
    }
  }

  #part(id: number, part: ElectionPart): void {
    const server = this.#here.server(id)
    server.ledger = { ...server.ledger, part }
  }

  #deliver(words: readonly string[]): void {
    if (words[0] === 'all') {
      for (let count = 0; this.#here.deliver(); count++) {
        if (count > 1_000) throw new Error('there is no end of messages')
      }
      return
    }
    for (const word of words) {
      if (!this.#here.deliver(onPath(word))) throw new Error(`nothing is under way ${word}`)
    }
  }

  #drop(words: readonly string[]): void {
    for (const word of words) {
      if (this.#here.drop(onPath(word)) === 0) throw new Error(`nothing is under way ${word}`)
    }
  }

  #active(words: readonly string[]): void {
    const epoch = Number(valuesIn(words).get('epoch'))
    for (const word of words) {
      if (!word.includes('=')) this.#here.server(Number(word)).machine.setPeerEpoch(epoch)
    }
  }

  #tell([path, state, ...words]: readonly string[]): void {
    const [from, to] = pairIn(path)
    const values = valuesIn(words)
    const version = Number(values.get('version') ?? 1)
    this.#here.tell({
      from,
      to,
      notification: {
        state: state in PeerState ? PeerState[state as keyof typeof PeerState] : Number(state),
        leader: Number(values.get('leader')),
        zxid: zxidIn(values.get('zxid') ?? '0:0'),
        electionEpoch: Number(values.get('round')),
        peerEpoch: Number(values.get('epoch') ?? 0),
        version,
        config: undefined,
      },
    })
  }

  #membership(words: readonly string[]): void {
    const kind = words[0]
    const versionAt = words.findIndex((word) => word.startsWith('version='))
    const ids = words.slice(1, versionAt).map(Number)
    const version = Number(valuesIn(words).get('version'))
    const membership: Membership = membershipOf({
      ...shapeIn(words.slice(versionAt + 1)),
      version,
    })
    for (const id of ids) {
      const server = this.#here.serverById.get(id) ?? this.#here.add(id, membership)
      server.lastSeen = membership
      if (kind === 'committed') server.committed = membership
      else if (kind !== 'proposed') throw new Error('a membership is committed or proposed')
    }
    this.#here.membershipByText.set(membership.text, membership)
  }

  #machine(id: string): FastLeaderElection {
    return this.#here.server(Number(id)).machine
  }

  /** Does what the engine does when a role ends with a designated leader. */
  #designate(id: string, leader: number): void {
    const { machine, ledger, committed } = this.#here.server(Number(id))
    const { lastZxid: zxid, currentEpoch: peerEpoch } = ledger
    const role = isFollower(committed, Number(id)) ? 'following' : 'observing'
    machine.leave()
    machine.designate(leader === Number(id) ? 'leading' : role, {
      leader,
      zxid,
      peerEpoch,
      round: machine.round,
    })
  }

  #state(): void {
    for (const { id, isUp, machine } of this.#here.servers) {
      const text = isUp ? `${machine.state}, ${voteText(machine.vote)}` : 'down'
      this.trace(`${id} ${text}`)
    }
  }
}

function onPath(word: string): (message: Message) => boolean {
  const [from, to] = pairIn(word)
  return (message) => message.from === from && message.to === to
}

/** `voters 1 2 3 observers 4 groups 1,2 3 weights 1=0` */
function shapeIn(words: readonly string[]): MembershipShape {
  const wordsOf = new Map<string, string[]>()
  let key = ''
  for (const word of words) {
    if (/^[a-z]+$/.test(word)) {
      key = word
      wordsOf.set(key, [])
    } else {
      wordsOf.get(key)?.push(word)
    }
  }
  const groups = wordsOf.get('groups')?.map((group) => group.split(',').map(Number))
  const weights = wordsOf.get('weights')?.map((word) => word.split('=').map(Number))
  return {
    voters: (wordsOf.get('voters') ?? []).map(Number),
    observers: (wordsOf.get('observers') ?? []).map(Number),
    ...(groups !== undefined && { groups }),
    ...(weights !== undefined && { weights: new Map(weights as [number, number][]) }),
  }
}

function textOf(notification: Notification): string {
  const state = Object.keys(PeerState)[notification.state] ?? `state ${notification.state}`
  return `${state}, ${voteText({ ...notification, round: notification.electionEpoch })}`
}

function voteText({ leader, zxid, round, peerEpoch }: Vote): string {
  if (leader === noVote) return `nobody, round ${round}`
  return `leader ${leader}, epoch ${peerEpoch}, zxid ${zxidText(zxid)}, round ${round}`
}
