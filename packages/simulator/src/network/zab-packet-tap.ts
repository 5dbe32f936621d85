/**
 * Decodes what Zab's learners exchange with their leaders and observer masters, and reports it.
 *
 * It can also make learners pass for Apache ZooKeeper servers, by erasing the capabilities from both sides of their handshakes. Their links
 * then carry only Apache ZooKeeper's protocol.
 */
import {
  decodeRequestData,
  designatedLeaderLength,
  PacketType,
  purePlatform,
  QuorumPacketSplitter,
  readInt32,
  sessionIdOf,
  txnSession,
  txnType,
} from '@quorate/protocol'
import type { ZabPacketSent } from '../history/peer-observation.ts'
import type { World } from '../world.ts'
import type { Endpoint, WireTap } from './endpoint.ts'

/** One direction of one connection. */
interface Stream {
  readonly splitter: QuorumPacketSplitter
  isInSnapshot: boolean
}

/** Ends the raw stream of a SNAP. */
const signature = purePlatform.utf8Encode('BenWasHere')
const capabilitiesLength = 8
const handshakeTypes: readonly number[] = [
  PacketType.followerInfo,
  PacketType.observerInfo,
  PacketType.leaderInfo,
]

export class ZabPacketTap implements WireTap {
  readonly #world: World
  readonly #apacheServers: ReadonlySet<string>
  readonly #streamBySender = new WeakMap<Endpoint, Stream>()

  /** @param apacheServers the names of the servers that pass for Apache ZooKeeper while they follow or observe */
  constructor(world: World, apacheServers: ReadonlySet<string>) {
    this.#world = world
    this.#apacheServers = apacheServers
  }

  sent(sender: Endpoint, bytes: Uint8Array): void {
    const { port, connection, isDialler: isFromLearner } = sender
    const learner = (isFromLearner ? sender : sender.peer)?.host.name
    if ((port !== 'quorum' && port !== 'observers') || learner === undefined) return
    const isApache = this.#apacheServers.has(learner)
    const stream = this.#streamOf(sender)
    for (let at = 0; at < bytes.length;) {
      if (stream.isInSnapshot) at = snapshotEnd(bytes, at)
      if (at < 0) return
      stream.isInSnapshot = false
      at = stream.splitter.push(bytes, at, bytes.length, (packetType, zxid, data, start, end) => {
        if (isApache && handshakeTypes.includes(packetType))
          data.fill(0, end - capabilitiesLength, end)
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
        return !stream.isInSnapshot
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
