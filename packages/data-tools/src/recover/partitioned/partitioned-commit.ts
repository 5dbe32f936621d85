/**
 * What the commit of a recovery does to a partitioned ensemble.
 *
 * 1. No survivor can start from before the first change until after the last.
 * 2. Each step is taken in all groups before the next. So a repeated command either sees that the same groups have lost their majority,
 *    or finds all repairs written.
 * 3. The root group's log is written last. Until then, a repeated command reports the same lost units.
 */
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { isPartitioned, writePartitionMarker } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { encode } from '@quorate/protocol/jute/codec'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import { memberHardState } from '@quorate/consensus/engine/hard-state'
import type { Change } from '../../commit/commit.ts'
import { ReplicaFiles } from '../../commit/replica-files.ts'
import { toolDisk } from '../../files/tool-disk.ts'
import type { LoggedTransaction } from '../../history/log-file.ts'
import { RecoveryChange } from '../recovery-change.ts'
import { extendLog } from './log-extension.ts'
import type { GroupPlan, PartitionedPlan } from './partitioned-plan.ts'
import { allowStart, blockStart } from './start-guard.ts'

export function partitionedChanges(partitioned: PartitionedPlan): readonly Change[] {
  const { patterns, root, groups, repairs } = partitioned
  const lost = groups.filter(({ hasQuorum }) => !hasQuorum)
  const block = (): void => {
    blockStart(root.survivors)
    // A server that has lost only the root group's files would refuse to start with its data groups.
    for (const server of root.survivors.filter(({ dataDir }) => !isPartitioned(toolDisk, dataDir)))
      writePartitionMarker(toolDisk, server, { patterns, serverId: server.serverId }, rethrow)
    // A server may have stopped while it created a replica.
    for (const { dataDir } of lost.flatMap(({ survivors }) => survivors))
      toolDisk.makeDirectory(versionDirectory(dataDir))
  }
  const install = (): void => {
    for (const plan of groups.toReversed()) {
      const logged = numbered(plan, repairs.transactionsByGroup.get(plan.group) ?? [])
      // The others read the best replica's log.
      for (const replica of plan.recipients.toReversed()) extendLog(replica, plan.start, logged)
      if (plan.hasQuorum) enterEpoch(plan)
    }
  }
  const recoveries = lost.map((plan) => new RecoveryChange(plan))
  return [...recoveries, { block, install, release: () => allowStart(root.survivors) }]
}

function numbered({ epoch }: GroupPlan, bodies: readonly TxnBody[]): readonly LoggedTransaction[] {
  const time = Date.now()
  return bodies.map((body, index) => {
    const zxid = makeZxid(epoch, index + 1)
    const header = { clientId: 0n as SessionId, cxid: 0, zxid, time, type: body.type }
    return { zxid, bytes: encode(txn, { header, body, digest: undefined }) }
  })
}

/** Leaves the recipients as a leader of that epoch would have. The group keeps its membership and its consensus ID. */
function enterEpoch({ recipients, epoch }: GroupPlan): void {
  for (const replica of recipients) {
    const { hardState } = replica.ledger
    const files = new ReplicaFiles(toolDisk, replica)
    if (hardState !== undefined) files.writeHardState(memberHardState({ ...hardState, epoch }))
    else for (const name of ['acceptedEpoch', 'currentEpoch']) files.write(name, String(epoch))
  }
}
