/**
 * The wire format of Raft and Paxos. Messages are framed like Zab's packets: int type · long zxid · buffer data · identities.
 *
 * Each connection starts with a hello from both sides, whose type names the engine and whose zxid field is the wire version.
 *
 * Election port (the server that dialled asks, the other one answers):
 *
 *     question      id          Question
 *     answer        id          Answer
 *
 * Quorum port (a follower dials its leader; > is sent by the follower, < by the leader):
 *
 *     > join        features    Join; the features are those that the follower offers
 *     < welcome     start zxid  Welcome
 *     > position    last zxid   long hint: the greatest zxid that may be in both logs, or −1 to ask for a snapshot
 *     < match       zxid        truncate to this zxid if the log holds it, then report the position again
 *     < append      prev zxid   the entries that follow continue the log at this zxid
 *     < snapshot    zxid        followed by the raw snapshot, and then by entries
 *     < entry       zxid        transaction
 *     > ack         zxid        the log is durable up to here
 *     < commit      zxid        apply everything up to here
 *     < established -           text of the committed configuration; from now on `commit` means committed
 *     <> admit      -           a joining server may vote from now on; it echoes this once that is on its disk
 *     <> ready      features    start the term, with the features that both sides offer; the follower echoes it
 *     <> heartbeat  1 if busy   sent several times a second after `ready`, and not answered
 *     <> ping       round       the follower echoes the round and appends (long session · int timeout)*; round −1 is unrequested
 *     > alive       -           the follower is still catching up
 *     < stepDown    server ID   the leader ends its term and names a successor, or −1
 *
 * `request`, `sync`, `revalidate`, `backlog` and `commitOffer` are as in Zab. The last two are optional.
 */
import { boolean, type Codec, int, long, record, string } from '@quorate/protocol/jute/codec'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type Lineage, lineageCodec, readLineage } from '@quorate/protocol/peer/lineage'
import { epochLimit, isClusterId } from '../../engine/hard-state.ts'
import type { ReceivedPacket } from '../../parts/peers/packet-channel.ts'

export const wireVersion = 1

/** Types below 700 are those of Zab, whose send queue and request codec are shared. */
export const Message = {
  request: 1,
  entry: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  revalidate: 6,
  sync: 7,
  backlog: 610,
  commitOffer: 611,
  question: 700,
  answer: 701,
  join: 702,
  welcome: 703,
  position: 704,
  match: 705,
  append: 706,
  snapshot: 707,
  established: 708,
  admit: 709,
  ready: 710,
  alive: 711,
  stepDown: 712,
  heartbeat: 713,
} as const

export const QuestionKind = {
  /** Asks for the leader. With `isCampaigning`, it says that a request for votes will follow. */
  discover: 1,
  /** Asks for support without changing anything: the pre-vote of Raft. */
  probe: 2,
  /** Raft's RequestVote, or Paxos's Prepare. */
  vote: 3,
  /** The sender has become the leader. From a server that does not lead, it only asks for an answer. */
  announce: 4,
} as const

export interface ClusterIdentity {
  /** Empty: none yet. */
  readonly clusterId: string
  readonly isClusterFinal: boolean
}

export interface Hello extends ClusterIdentity {
  readonly serverId: number
  /** Bits of `PeerCapability`. A peer that sends none is refused as too old. */
  readonly capabilities?: number
  readonly lineage?: Lineage | undefined
}

/** What a server says about itself in every question and answer. */
export interface ServerState extends ClusterIdentity {
  readonly epoch: number
  readonly acceptedEpoch: number
  readonly lastZxid: Zxid
  /** The server itself if it leads, the leader that it follows, or −1. */
  readonly leaderId: number
  /** It is collecting votes or fetching a log, and should not be interrupted. */
  readonly isCampaigning: boolean
  /** The text of its latest configuration. */
  readonly membership: string
}

/** Logs rank by the ballot in which they were accepted, and then by their last zxid. In Raft the ballot is always 0. */
export function hasBetterLog(a: ServerState, b: ServerState): boolean {
  if (a.acceptedEpoch !== b.acceptedEpoch) return a.acceptedEpoch > b.acceptedEpoch
  return a.lastZxid > b.lastZxid
}

/** A vote is asked for, and leadership is announced, in the sender's epoch. */
export interface Question {
  readonly kind: number
  readonly sender: ServerState
}

export interface Answer {
  readonly isGranted: boolean
  readonly sender: ServerState
}

export interface Join {
  /** The epoch of the leader, or of the proposer that fetches. */
  readonly epoch: number
  /** A Paxos proposer wants the log of this acceptor. */
  readonly isFetch: boolean
  readonly isObserver: boolean
  readonly isDiskless: boolean
  /** The server has no vote until it is admitted. */
  readonly isJoining: boolean
}

export interface Welcome extends ClusterIdentity {
  readonly epoch: number
}

function checked<T>(codec: Codec<T>, what: string, isValid: (value: T) => boolean): Codec<T> {
  return {
    encode: (writer, value) => codec.encode(writer, value),
    decode(reader) {
      const value = codec.decode(reader)
      if (!isValid(value))
        throw new JuteError('JUTE_LONG_RANGE', `a message has an invalid ${what}`)
      return value
    },
  }
}

const epoch = checked(int, 'epoch', (value) => value >= 0 && value < epochLimit)
const clusterId = checked(string, 'consensus ID', (value) => value === '' || isClusterId(value))
const serverId = checked(long, 'server ID', (value) => value >= 0 && value < 1e15)
const identity = { clusterId, isClusterFinal: boolean }

const serverState: Codec<ServerState> = record({
  ...identity,
  epoch,
  acceptedEpoch: epoch,
  lastZxid: long,
  leaderId: long,
  isCampaigning: boolean,
  membership: string,
})

const helloStart = record({ serverId, ...identity })

export const helloCodec: Codec<Hello> = {
  encode(writer, hello) {
    helloStart.encode(writer, hello)
    if (!hello.capabilities) return
    writer.writeInt(hello.capabilities)
    if (hello.lineage !== undefined) lineageCodec.encode(writer, hello.lineage)
  },
  decode(reader) {
    const start = helloStart.decode(reader)
    if (reader.remaining < 4) return start
    const capabilities = reader.readInt()
    const lineage = readLineage(reader.bytes, reader.position, reader.end)
    return { ...start, capabilities, ...(lineage && { lineage }) }
  },
}
export const questionCodec: Codec<Question> = record({
  kind: checked(
    int,
    'kind',
    (kind) => kind >= QuestionKind.discover && kind <= QuestionKind.announce,
  ),
  sender: serverState,
})
export const answerCodec: Codec<Answer> = record({ isGranted: boolean, sender: serverState })
export const joinCodec: Codec<Join> = record({
  epoch,
  isFetch: boolean,
  isObserver: boolean,
  isDiskless: boolean,
  isJoining: boolean,
})
export const welcomeCodec: Codec<Welcome> = record({ epoch, ...identity })

/** @throws JuteError, which closes the channel that the packet came from */
export function dataOf<T>(codec: Codec<T>, { bytes, start, end }: ReceivedPacket): T {
  return codec.decode(start < 0 ? new JuteReader(bytes, 0, 0) : new JuteReader(bytes, start, end))
}

export function hex(zxid: Zxid): string {
  return zxid < 0 ? String(zxid) : `0x${zxid.toString(16)}`
}
