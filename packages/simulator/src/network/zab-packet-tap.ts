/** Decodes what Zab's learners exchange with their leaders and observer masters, and reports it. */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { decodeRequestData, designatedLeaderLength } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { QuorumPacketSplitter } from '@quorate/protocol/peer/quorum-packet-splitter'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txnSession, txnType } from '@quorate/protocol/txn/txn-records'
import { sessionIdOf } from '@quorate/protocol/txn/zxid'
import type { ZabPacketSent } from '../history/peer-observation.ts'
import type { World } from '../world.ts'
import type { ApacheDisguise } from './apache-disguise.ts'
import type { Endpoint, WireTap } from './endpoint.ts'

/** One direction of one connection. */
interface Stream {
  readonly splitter: QuorumPacketSplitter
  isInSnapshot: boolean
}

/** Ends the raw stream of a SNAP. */
const signature = utf8Encode('BenWasHere')

export class ZabPacketTap implements WireTap {
  readonly #world: World
  readonly #disguise: ApacheDisguise
  readonly #streamBySender = new WeakMap<Endpoint, Stream>()

  constructor(world: World, disguise: ApacheDisguise) {
    this.#world = world
    this.#disguise = disguise
  }

  /** A write holds only whole packets, and parts of a snapshot. */
  sent(sender: Endpoint, bytes: Uint8Array): void {
    const { port, connection, isDialler: isFromLearner } = sender
    const learner = (isFromLearner ? sender : sender.peer)?.host.name
    if ((port !== 'quorum' && port !== 'observers') || learner === undefined) return
    const stream = this.#streamOf(sender)
    for (let at = 0; at < bytes.length;) {
      if (stream.isInSnapshot) at = snapshotEnd(bytes, at)
      if (at < 0) return
      stream.isInSnapshot = false
      at = stream.splitter.push(bytes, at, bytes.length, (packetType, zxid, data, start, end) => {
        const isApache = this.#disguise.apply(sender, {
          type: packetType,
          zxid,
          bytes,
          at,
          dataEnd: end,
        })
        const subject = subjectOf(packetType, data, start, end)
        this.#world.observe({
          type: 'zabPacketSent',
          connection,
          learner,
          isApache,
          isFromLearner,
          packetType,
          zxid,
          subject,
        })
        stream.isInSnapshot = packetType === PacketType.snap
        return false
      })
    }
  }

  #streamOf(sender: Endpoint): Stream {
    let stream = this.#streamBySender.get(sender)
    if (stream === undefined) {
      stream = { splitter: new QuorumPacketSplitter(), isInSnapshot: false }
      this.#streamBySender.set(sender, stream)
    }
    return stream
  }
}

/** The offset after the signature, which is never split between writes, or −1. */
function snapshotEnd(bytes: Uint8Array, start: number): number {
  const first = signature[0]!
  for (let at = bytes.indexOf(first, start); at >= 0; at = bytes.indexOf(first, at + 1))
    if (signature.every((byte, i) => bytes[at + i] === byte)) return at + signature.length
  return -1
}

function subjectOf(
  type: number,
  data: Uint8Array,
  start: number,
  end: number,
): ZabPacketSent['subject'] {
  switch (type) {
    case PacketType.request: {
      const { session, cxid, type: op } = decodeRequestData(data, start, end)
      return { session, cxid, op }
    }
    case PacketType.revalidate:
      return {
        session: sessionIdOf(readInt32(data, start), readInt32(data, start + 4)),
        cxid: 0,
        op: 0,
      }
    case PacketType.informAndActivate:
      return subjectOf(PacketType.inform, data, start + designatedLeaderLength, end)
    case PacketType.proposal:
    case PacketType.inform: {
      const txn = data.subarray(start, end)
      return { session: txnSession(txn), cxid: readInt32(txn, 8), op: txnType(txn) }
    }
    default:
      return undefined
  }
}
