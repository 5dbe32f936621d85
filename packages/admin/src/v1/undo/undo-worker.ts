/** The thread of one preview or undo. */
import type { ZooKeeper } from '@quorate/client/core'
import { prepareUndo } from '@quorate/data-tools/undo/prepare-undo'
import { UndoError } from '@quorate/data-tools/undo/undo-error'
import type { UndoRequest } from '@quorate/data-tools/undo/undo-request'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { Undo } from '../contract/undo.ts'
import { type JobSession, serveJob } from '../jobs/job-session.ts'
import { listOf } from '../jobs/node-list.ts'

export interface UndoJob extends Omit<UndoRequest, 'requestBytesMax'> {
  readonly writes: boolean
}

export type UndoAnswer = Omit<Undo, 'command'>

async function run(zk: ZooKeeper<'bytes'>, job: UndoJob & JobSession): Promise<UndoAnswer> {
  const undo = await prepareUndo(zk, job)
  if (undo.ambiguity) throw undo.ambiguity
  if (job.writes && undo.hasWork) await undo.apply()
  const { deletion, create, change, conflicts, ephemerals, lost, forgotten, warnings } =
    undo.report()
  if (deletion === undefined)
    throw new UndoError('UNDO_NOT_COVERED', `The history has no such delete in ${job.root}.`)
  return {
    ...deletion,
    target: { toZxid: `0x${formatZxid(deletion.target.toZxid!)}`, toTime: deletion.startMs - 1 },
    startedAt: deletion.startMs,
    restored: listOf([...create.map((path) => ({ path })), ...change]),
    conflicts: listOf(conflicts.map(({ path, reason }) => ({ path, note: reason }))),
    ephemerals: listOf(ephemerals.map(({ path, owner }) => ({ path, note: owner }))),
    lost: listOf(lost.map((path) => ({ path }))),
    forgotten: listOf(forgotten.map((path) => ({ path }))),
    warnings,
  }
}

await serveJob(run)
