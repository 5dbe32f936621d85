/**
 * What a Raft or Paxos server must remember besides its log. It is one small text file, replaced atomically:
 *
 *     format=1
 *     engine=raft
 *     clusterId=5f0c6a1e9b3d4c27
 *     standing=member
 *     epoch=7
 *     votedFor=2
 *     acceptedEpoch=0
 *     checksum=<Adler-32 of the lines above, in hexadecimal>
 *
 * Zab keeps Apache ZooKeeper's two epoch files instead, so a data directory without this file belongs to Zab or a standalone server.
 */
import { adler32 } from '@quorate/protocol/platform/adler32'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { EngineName } from './engine.ts'
import { EngineError } from './engine-error.ts'

/** The name of the file, in the `version-2` folder of `dataDir`. */
export const hardStateFileName = 'consensusState'

/** Epochs are below this, 2^21, so that a zxid is a safe integer. */
export const epochLimit = 2_097_152

/**
 * - `founding`: takes part in the first election of a new ensemble. Its consensus ID, if it has one, may still be replaced.
 * - `joining`: started with an empty disk in an existing ensemble. It does not vote until a leader admits it.
 * - `member`: votes, and its consensus ID is final.
 */
export type Standing = 'founding' | 'joining' | 'member'

export interface HardState {
  readonly engine: 'raft' | 'paxos'
  /** Sixteen hexadecimal digits, or empty before the first leader has chosen them. */
  readonly clusterId: string
  readonly standing: Standing
  /** Raft's current term, or the highest ballot that a Paxos acceptor has promised. */
  readonly epoch: number
  /** The server that has this server's vote or promise in `epoch`, or −1. */
  readonly votedFor: number
  /** Paxos only: the ballot in which the log was last accepted. */
  readonly acceptedEpoch: number
}

/** @param random returns a number in [0, 1) */
export function newClusterId(random: () => number): string {
  const part = (): string => Math.floor(random() * 0x1_0000).toString(16)
  return Array.from({ length: 4 }, () => part().padStart(4, '0')).join('')
}

export function isClusterId(text: string): boolean {
  return /^[0-9a-f]{16}$/.test(text)
}

/**
 * The hard state of a full member, for tools that rewrite a stopped server's data directory.
 * @param parts `epoch` must be at least every epoch that any server of the ensemble has stored or logged
 */
export function memberHardState(
  parts: Pick<HardState, 'engine' | 'clusterId' | 'epoch'>,
): HardState {
  const { engine, clusterId, epoch } = parts
  const acceptedEpoch = engine === 'paxos' ? epoch : 0
  return { engine, clusterId, standing: 'member', epoch, votedFor: -1, acceptedEpoch }
}

export function formatHardState(state: HardState): string {
  const { engine, clusterId, standing, epoch, votedFor, acceptedEpoch } = state
  const fields = { format: 1, engine, clusterId, standing, epoch, votedFor, acceptedEpoch }
  const text = Object.entries(fields)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('')
  const bytes = utf8Encode(text)
  return `${text}checksum=${(adler32(1, bytes, 0, bytes.length) >>> 0).toString(16)}\n`
}

const grammar =
  /^format=1\nengine=(raft|paxos)\nclusterId=([0-9a-f]{16}|)\nstanding=(founding|joining|member)\nepoch=(\d{1,7})\nvotedFor=(-1|\d{1,15})\nacceptedEpoch=(\d{1,7})\nchecksum=[0-9a-f]+\n$/

/** @throws EngineError HARD_STATE_BAD */
export function parseHardState(text: string): HardState {
  const match = grammar.exec(text)
  if (match === null) throw unreadable('it is damaged, or was written by a newer version')
  const state: HardState = {
    engine: match[1] as HardState['engine'],
    clusterId: match[2]!,
    standing: match[3] as Standing,
    epoch: Number(match[4]),
    votedFor: Number(match[5]),
    acceptedEpoch: Number(match[6]),
  }
  if (formatHardState(state) !== text) throw unreadable('its checksum is wrong')
  if (state.epoch >= epochLimit || state.acceptedEpoch > state.epoch)
    throw unreadable('its epochs are out of range')
  if (state.standing === 'member' && state.clusterId === '')
    throw unreadable('it has no consensus ID')
  return state
}

/**
 * Checks that a data directory belongs to an engine.
 * @param hasTransactions whether the directory holds any transaction
 * @throws EngineError DATA_ENGINE_MISMATCH
 */
export function checkDataEngine(
  name: EngineName,
  state: HardState | undefined,
  hasTransactions: boolean,
): void {
  const usesHardState = name === 'raft' || name === 'paxos'
  if (state === undefined ? !usesHardState || !hasTransactions : state.engine === name) return
  const found = state?.engine ?? 'zab'
  throw new EngineError(
    'DATA_ENGINE_MISMATCH',
    `the data directory belongs to the ${found} engine, but this server is configured for ${name}. ` +
      `Set quorate.consensus=${found}, or stop the ensemble and run "quorate convert"`,
  )
}

function unreadable(reason: string): EngineError {
  return new EngineError('HARD_STATE_BAD', `cannot read the file ${hardStateFileName}: ${reason}`)
}
