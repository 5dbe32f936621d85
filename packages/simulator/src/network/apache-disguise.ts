/**
 * Makes Zab learners pass for Apache ZooKeeper servers, so that the leader's code for those runs under random faults.
 *
 * Only links to a leader are disguised, and only those that open before the faults end. Elsewhere a mixed ensemble promises less than the
 * checkers demand: an observer's client can see a substituted error, and an election can stall during a reconfiguration.
 */
import { readInt32, writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Checker } from '../checkers/checker.ts'
import type { Observation } from '../history/observation.ts'
import type { Endpoint } from './endpoint.ts'

/** A leader uses these only if the learner announces them too. */
const mutualCapabilities =
  PeerCapability.cumulative |
  PeerCapability.reconfigurable |
  PeerCapability.heartbeats |
  PeerCapability.storeFiles |
  PeerCapability.backlogs
const zxidAt = 4

interface SentPacket {
  readonly type: number
  readonly zxid: Zxid
  readonly bytes: Uint8Array
  /** Where the packet starts in `bytes`, and where its data ends. A handshake's data ends with a magic number and the capability bits. */
  readonly at: number
  readonly dataEnd: number
}

export class ApacheDisguise implements Checker {
  readonly name = 'apache-disguise'
  readonly reads: Checker['reads'] = ['termStarted', 'faultsEnded']
  readonly #servers: Set<string>
  readonly #connections = new Set<number>()
  readonly #lastZxidByEpochStart = new Map<Zxid, Zxid>()

  constructor(servers: readonly string[]) {
    this.#servers = new Set(servers)
  }

  observe(observation: Observation): undefined {
    if (observation.type === 'faultsEnded') this.#servers.clear()
    if (observation.type === 'termStarted' && observation.role === 'leading')
      this.#lastZxidByEpochStart.set(makeZxid(observation.epoch, 0), observation.lastZxid)
  }

  /** Changes a packet in place. @returns whether its link is disguised */
  apply({ connection, host, port }: Endpoint, packet: SentPacket): boolean {
    const { type, zxid, bytes, at, dataEnd } = packet
    const isIntroduction = type === PacketType.followerInfo || type === PacketType.observerInfo
    if (isIntroduction && port === 'quorum' && this.#servers.has(host.name))
      this.#connections.add(connection)
    if (!this.#connections.has(connection)) return false
    if (isIntroduction) bytes.fill(0, dataEnd - 8, dataEnd)
    else if (type === PacketType.leaderInfo)
      writeInt32(bytes, dataEnd - 4, readInt32(bytes, dataEnd - 4) & ~mutualCapabilities)
    // The start of an epoch labels a snapshot for the sake of Apache ZooKeeper's old log. The checkers know a state by its last transaction.
    else if (type === PacketType.snap)
      writeLong(bytes, at + zxidAt, this.#lastZxidByEpochStart.get(zxid) ?? zxid)
    return true
  }
}
