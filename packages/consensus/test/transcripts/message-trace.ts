/** Renders one direction of a Raft or Paxos connection as text, in the words of each protocol. */
import type { ConsensusName } from '../../src/engine/engine.ts'
import {
  answerCodec,
  dataOf,
  Message,
  questionCodec,
  QuestionKind,
} from '../../src/replication/network/messages.ts'
import { long } from '@quorate/protocol/jute/codec'
import { QuorumPacketSplitter } from '@quorate/protocol/peer/quorum-packet-splitter'
import type { ReceivedPacket } from '../../src/parts/peers/packet-channel.ts'
import { signature, zxidText } from '../world/memory-ledger.ts'

const nameByType = new Map(Object.entries(Message).map(([name, type]) => [type as number, name]))

export class MessageTrace {
  readonly #splitter = new QuorumPacketSplitter()
  readonly #isRaft: boolean
  readonly #arePingsShown: () => boolean
  #isInSnapshot = false

  constructor(consensus: ConsensusName, arePingsShown: () => boolean) {
    this.#isRaft = consensus === 'raft'
    this.#arePingsShown = arePingsShown
  }

  take(chunk: Uint8Array): string[] {
    const texts: string[] = []
    for (let at = 0; at < chunk.length;) {
      if (this.#isInSnapshot) {
        const signatureAt = Buffer.from(chunk).indexOf(signature, at)
        if (signatureAt < 0) break
        at = signatureAt + signature.length
        this.#isInSnapshot = false
      }
      at = this.#splitter.push(
        chunk,
        at,
        chunk.length,
        (type, zxid, bytes, start, end, authinfo) => {
          texts.push(this.textOf({ type, zxid, bytes, start, end, authinfo }))
          this.#isInSnapshot = type === Message.snapshot
          return !this.#isInSnapshot
        },
      )
    }
    return texts.filter((text) => text !== '')
  }

  protected textOf(packet: ReceivedPacket): string {
    const { type, zxid } = packet
    switch (type) {
      case Message.question:
        return this.#question(packet)
      case Message.answer:
        return this.#answer(packet)
      case Message.entry:
        return `${this.#isRaft ? 'entry' : 'Accept'} ${zxidText(zxid)}`
      case Message.ack:
        return `${this.#isRaft ? 'ack' : 'Accepted'} ${zxidText(zxid)}`
      case Message.position: {
        const hint = dataOf(long, packet)
        return `position ${zxidText(zxid)}${hint === zxid ? '' : `, try ${zxidText(hint)}`}`
      }
      case Message.match:
      case Message.snapshot:
      case Message.commitOffer:
      case Message.commit:
        return `${nameByType.get(type)} ${zxidText(zxid)}`
      case Message.append:
        return `append after ${zxidText(zxid)}`
      case Message.stepDown:
        return `step down for ${zxid}`
      case Message.ping:
        return this.#arePingsShown() ? `ping ${zxid}` : ''
      case Message.alive:
      case Message.heartbeat:
        return ''
      default:
        // A hello has no name.
        return nameByType.get(type) ?? ''
    }
  }

  #question(packet: ReceivedPacket): string {
    const { kind, sender } = dataOf(questionCodec, packet)
    const last = `last ${zxidText(sender.lastZxid)}`
    if (kind === QuestionKind.discover) return sender.isCampaigning ? 'I campaign' : 'who leads?'
    if (kind === QuestionKind.announce) return `I lead ${sender.epoch}`
    if (kind === QuestionKind.probe) return this.#isRaft ? `PreVote, ${last}` : 'probe'
    return this.#isRaft
      ? `RequestVote term ${sender.epoch}, ${last}`
      : `Prepare ballot ${sender.epoch}`
  }

  #answer(packet: ReceivedPacket): string {
    const { isGranted, sender } = dataOf(answerCodec, packet)
    if (!isGranted) return sender.leaderId === -1 ? 'no' : `${sender.leaderId} leads`
    return this.#isRaft
      ? 'yes'
      : `yes, accepted in ballot ${sender.acceptedEpoch} up to ${zxidText(sender.lastZxid)}`
  }
}
