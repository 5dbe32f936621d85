/**
 * The message that servers exchange in a leader election: an int length, followed by
 *
 *     int state · long leader · long zxid · long electionEpoch · long peerEpoch · int version · [int length · config text · [capabilities · [lineage]]]
 *
 * Older servers send less. A 28-byte message ends before the peerEpoch, which then defaults to the zxid's epoch. A 40-byte message ends
 * before the configuration. Like Apache ZooKeeper, Quorate treats a 40-byte message as version 0 whatever its version field says, because
 * the servers that send it (3.4) count votes in the old way.
 */
import { readInt32, readUint32 } from '../jute/bytes.ts'
import { utf8Decode } from '../platform/utf8.ts'
import { lineageField, readCapabilities, writeCapabilities } from './capability-trailer.ts'
import type { Lineage } from './lineage.ts'
import type { ElectionRefusal, ElectionRefusalCode } from './election-refusal.ts'
import { JuteWriter } from '../jute/jute-writer.ts'
import { epochOf, type Zxid } from '../txn/zxid.ts'

/** The sender's state, as encoded on the wire. */
export const PeerState = { looking: 0, following: 1, leading: 2, observing: 3 } as const

/** Long.MIN_VALUE, which a non-voting server sends as its leader, zxid and epoch. A number represents it exactly. */
export const noVote: number = -(2 ** 63)

export interface Notification {
  readonly state: number
  readonly leader: number
  readonly zxid: Zxid
  readonly electionEpoch: number
  readonly peerEpoch: number
  /** The message format version: 0 if none was sent, 2 if the message includes a configuration. */
  readonly version: number
  /** The sender's committed membership; undefined before version 2. */
  readonly config: string | undefined
  /** Bits of `PeerCapability`. Apache ZooKeeper and earlier releases send none, and ignore them. */
  readonly capabilities?: number
  /** The sender's own ledger, whichever server it votes for. */
  readonly lineage?: Lineage | undefined
}

/** The message format version that Quorate sends. */
export const notificationVersion = 2

const lengthOldest = 28
const lengthWithoutConfig = 40
const versionWithConfig = 2
const epochMax = 0x1f_ffff

/** The payload, without the length in front. */
export function encodeNotification(notification: Notification): Uint8Array {
  const writer = new JuteWriter()
  writer.writeInt(notification.state)
  writer.writeLong(notification.leader)
  writer.writeLong(notification.zxid)
  writer.writeLong(notification.electionEpoch)
  writer.writeLong(notification.peerEpoch)
  writer.writeInt(notification.version)
  if (notification.version >= versionWithConfig) {
    writer.writeString(notification.config ?? '')
    writeCapabilities(writer, notification.capabilities, notification.lineage)
  }
  return writer.copy()
}

/** Decodes the payload `bytes[start, end)`. It never throws, whatever the input. */
export function decodeNotification(
  bytes: Uint8Array,
  start: number,
  end: number,
): Notification | ElectionRefusal {
  const length = end - start
  const hasPeerEpoch = length !== lengthOldest
  if (length < lengthOldest || (hasPeerEpoch && length < lengthWithoutConfig)) {
    return refusal(
      'NOTIFICATION_SHORT',
      `a notification has ${length} bytes; expected ${lengthOldest}, or at least ${lengthWithoutConfig}`,
    )
  }
  const state = readInt32(bytes, start)
  if (state < PeerState.looking || state > PeerState.observing) {
    return refusal(
      'NOTIFICATION_STATE',
      `unknown server state ${state} in a notification; expected 0 to 3`,
    )
  }
  const version = length > lengthWithoutConfig ? readInt32(bytes, start + 36) : 0
  const configLength = version >= versionWithConfig ? configLengthAt(bytes, start + 40, end) : 0
  if (configLength < 0) {
    return refusal(
      'NOTIFICATION_CONFIG_LENGTH',
      `invalid configuration length in a notification of ${length} bytes`,
    )
  }
  const zxid = readVoteLong(bytes, start + 12)
  const vote = {
    state,
    leader: readVoteLong(bytes, start + 4),
    zxid,
    electionEpoch: readVoteLong(bytes, start + 20),
    peerEpoch: hasPeerEpoch ? readVoteLong(bytes, start + 28) : epochOf(zxid),
    version,
  }
  if (!isInRange(vote)) {
    return refusal(
      'NOTIFICATION_LONG_RANGE',
      `a number in a notification is not a safe integer, or its epoch exceeds the supported maximum of ${epochMax}`,
    )
  }
  const configAt = start + 44
  const config =
    version >= versionWithConfig ? utf8Decode(bytes, configAt, configAt + configLength) : undefined
  const capabilities = readCapabilities({ bytes, end }, configAt + configLength)
  const lineage = lineageField({ bytes, end }, configAt + configLength)
  return { ...vote, config, ...(capabilities !== undefined && { capabilities }), ...lineage }
}

/** The length of the configuration, or −1 when it doesn't fit. */
function configLengthAt(bytes: Uint8Array, at: number, end: number): number {
  if (end - at < 4) return -1
  const length = readInt32(bytes, at)
  return length >= 0 && length <= end - at - 4 ? length : -1
}

/** A long that is a safe integer or {@link noVote}; NaN for any other. */
function readVoteLong(bytes: Uint8Array, at: number): number {
  const high = readInt32(bytes, at)
  const low = readUint32(bytes, at + 4)
  const isSafe = high >= -0x20_0000 && high < 0x20_0000
  if (!isSafe && !(high === -0x8000_0000 && low === 0)) return Number.NaN
  return high * 0x1_0000_0000 + low
}

function isInRange(vote: Omit<Notification, 'config'>): boolean {
  return (
    !Number.isNaN(vote.leader) &&
    !Number.isNaN(vote.zxid) &&
    !Number.isNaN(vote.electionEpoch) &&
    vote.peerEpoch <= epochMax
  )
}

function refusal(code: ElectionRefusalCode, message: string): ElectionRefusal {
  return { code, message }
}
