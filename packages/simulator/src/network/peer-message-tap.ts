/** Decodes what Raft and Paxos servers send each other, and reports the votes and acknowledgements, which must be durable. */
import {
  answerCodec,
  dataOf,
  type Join,
  joinCodec,
  Message,
  questionCodec,
  QuestionKind,
} from '@quorate/consensus/replication/network/messages'
import { QuorumPacketSplitter } from '@quorate/protocol/peer/quorum-packet-splitter'
import type { World } from '../world.ts'
import type { Endpoint } from './endpoint.ts'

type Packet = Parameters<typeof dataOf>[1]

/** One direction of one connection. */
interface Stream {
  readonly splitter: QuorumPacketSplitter
  /** The epoch of each request for a vote, by question ID. */
  readonly epochByQuestion: Map<number, number>
  join: Join | undefined
}

export class PeerMessageTap {
  readonly #world: World
  readonly #streamBySender = new WeakMap<Endpoint, Stream>()

  constructor(world: World) {
    this.#world = world
  }

  /** @param port what the connection carries, if several kinds share one port */
  sent(sender: Endpoint, bytes: Uint8Array, port: string = sender.port): void {
    // A leader's messages to a learner contain no votes or acknowledgements, and may contain a raw snapshot. A learner can join on either port.
    if (port !== 'election' && !(port === 'quorum' && sender.isDialler)) return
    if (sender.peer !== undefined && this.#streamOf(sender.peer).join !== undefined) return
    const stream = this.#streamOf(sender)
    stream.splitter.push(bytes, 0, bytes.length, (type, zxid, data, start, end, authinfo) => {
      this.#take(sender, stream, { type, zxid, bytes: data, start, end, authinfo })
      return true
    })
  }

  #take(end: Endpoint, stream: Stream, packet: Packet): void {
    const { host, peer } = end
    const server = host.name
    switch (packet.type) {
      case Message.question: {
        const { kind, sender } = dataOf(questionCodec, packet)
        if (kind !== QuestionKind.vote) return
        stream.epochByQuestion.set(packet.zxid, sender.epoch)
        return this.#world.observe({
          type: 'voteSent',
          server,
          candidate: server,
          epoch: sender.epoch,
        })
      }
      case Message.answer: {
        const epoch = peer && this.#streamOf(peer).epochByQuestion.get(packet.zxid)
        if (peer === undefined || epoch === undefined || !dataOf(answerCodec, packet).isGranted)
          return
        return this.#world.observe({ type: 'voteSent', server, candidate: peer.host.name, epoch })
      }
      case Message.join:
        // Faults and checkers treat a learner's connection alike on either port.
        if (peer?.port === 'election') end.port = peer.port = 'quorum'
        stream.join = dataOf(joinCodec, packet)
        return
      case Message.ack: {
        // A diskless server declares that when it joins, and the leader never counts its acknowledgements.
        if (stream.join === undefined || stream.join.isDiskless) return
        const { epoch } = stream.join
        return this.#world.observe({ type: 'ackSent', server, epoch, zxid: packet.zxid })
      }
      default:
    }
  }

  #streamOf(sender: Endpoint): Stream {
    let stream = this.#streamBySender.get(sender)
    if (stream === undefined) {
      stream = { splitter: new QuorumPacketSplitter(), epochByQuestion: new Map(), join: undefined }
      this.#streamBySender.set(sender, stream)
    }
    return stream
  }
}
