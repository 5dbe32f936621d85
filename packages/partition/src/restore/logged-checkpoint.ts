/** Reads a checkpoint from the root group's log. It orders the data groups' transactions against the root group's without any clock. */
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { partitionTxn } from '@quorate/protocol/txn/partition-txn'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Checkpoint, GroupId } from '../model/records.ts'
import { checkpointPrefix } from '../rules/control-keys.ts'

/**
 * @param reader at the body of a partition transaction
 * @returns the data groups' last committed zxids, if the transaction records them
 */
export function checkpointZxidsIn(reader: JuteReader): Readonly<Record<GroupId, Zxid>> | undefined {
  const { changes } = partitionTxn.decode(reader)
  const json = changes.find(({ key }) => key.startsWith(checkpointPrefix))?.json
  return json ? (JSON.parse(json) as Checkpoint).zxids : undefined
}
