/** The thread of one preview or undo. It posts a port for each connection that it needs, and then its answer. */
import { MessageChannel, parentPort, workerData } from 'node:worker_threads'
import { nodeWorld, type Transport, ZooKeeperError } from '@quorate/client'
import { ZooKeeper } from '@quorate/client/core'
import { prepareUndo, UndoError, type UndoRequest } from '@quorate/data-tools/undo'
import { formatZxid } from '@quorate/protocol'
import type { Undo } from '../contract/undo.ts'

export interface UndoJob extends UndoRequest {
  readonly digest: string | undefined
  readonly writes: boolean
  readonly requestBytesMax: number
}

export type UndoAnswer =
  | Omit<Undo, 'command'>
  | Pick<UndoError | ZooKeeperError, 'code' | 'message'>

const listedMax = 100
const job = workerData as UndoJob
const transport: Transport = {
  dial(_server, listener) {
    const { port1: port, port2 } = new MessageChannel()
    parentPort!.postMessage(port2, [port2])
    const received = (bytes: Uint8Array | null): void =>
      bytes === null ? listener.opened() : listener.received(bytes)
    const closed = (): void => listener.closed(new Error('the server closed the connection'))
    port.on('message', received).on('close', closed)
    return {
      // A view would be cloned with its whole buffer.
      send: (bytes) => port.postMessage(new Uint8Array(bytes)),
      close: () => port.off('message', received).off('close', closed).close(),
    }
  },
}
const limits = { deadlineMs: 120_000, requestBytesMax: job.requestBytesMax }
const zk = new ZooKeeper('in-process', { ...limits, codec: 'bytes' }, { ...nodeWorld, transport })

async function run(): Promise<UndoAnswer> {
  if (job.digest !== undefined) await zk.addAuth('digest', job.digest)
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

function listOf(nodes: Undo['lost']['first']): Undo['lost'] {
  return { count: nodes.length, first: nodes.slice(0, listedMax) }
}

// The only message says that nobody waits for the preview.
parentPort!.once('message', () => void zk.close({ deadlineMs: 200 }))
const answer = await run().catch((error: unknown) => {
  if (!(error instanceof UndoError || error instanceof ZooKeeperError)) throw error
  return { code: error.code, message: error.message }
})
await zk.close({ deadlineMs: 1_000 })
parentPort!.postMessage(answer)
