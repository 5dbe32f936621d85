/**
 * Previews and undoes a delete on a worker thread, in a session with the user's credentials.
 *
 * 1. One runs at a time, and only if the plan and the restored nodes fit in the memory budget.
 * 2. A preview ends with its connection, or when an administrator waits for another user's. An undo does not.
 */
import { on } from 'node:events'
import { finished } from 'node:stream'
import { MessagePort, Worker } from 'node:worker_threads'
import { ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client'
import { shellWord } from '@quorate/log/internal'
import { entryScript } from '@quorate/protocol/internal'
import { processMemory } from '@quorate/server/internal'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { type Credentials, requireGrants, requireUser } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import { type Undo, type UndoQuery, undoQuerySchema, undoSchema } from '../contract/undo.ts'
import { treeError } from '../tree/tree-error.ts'
import type { Users } from '../users/users.ts'
import { UndoQueue } from './undo-queue.ts'
import type { UndoAnswer, UndoJob } from './undo-worker.ts'

/** The peak memory of the undo's thread itself. */
const threadBytes = 40 * 1_048_576
/** The peak memory of each restored node, in the thread and the tree together. */
const nodeBytes = 2_560
/** The peak memory of each byte of a restored value, in the thread and the tree together. */
const valueFactor = 3

export function registerUndo(app: AdminApp, context: AdminContext, users: Users): void {
  const queue = new UndoQueue()
  const handle = (request: FastifyRequest<{ Querystring: UndoQuery }>, reply: FastifyReply) => {
    const { query, method } = request
    requireGrants(request, query.path)
    if (`${query.path}/`.startsWith('/zookeeper/'))
      throw new HttpError(403, 'UNDO_DENIED', `${query.path} belongs to the servers.`)
    if (method === 'POST' && (query.toZxid ?? query.toTime) === undefined)
      throw new HttpError(400, 'INVALID_REQUEST', 'Pass the target of a preview.')
    reply.raw.setTimeout(0)
    const job = (displaced: AbortSignal) => undo(context, query, reply, displaced)
    return users.use(request, () => queue.run(requireUser(request), job))
  }
  const schema = { querystring: undoQuerySchema, response: { 200: undoSchema } }
  app.get('/v1/undo', { schema: { ...schema, summary: 'Preview the undo of a delete' } }, handle)
  app.post('/v1/undo', { schema: { ...schema, summary: 'Undo a delete' } }, handle)
}

async function undo(
  context: AdminContext,
  query: UndoQuery,
  reply: FastifyReply,
  displaced: AbortSignal,
): Promise<Undo> {
  const { path, toZxid, toTime, partial } = query
  const writes = reply.request.method === 'POST'
  if (!writes && reply.raw.destroyed)
    throw treeError('BUSY', 'The caller has left while it waited.')
  const { loadBytes } = context.requireOperations().memory!.pressure.budget
  const usedBytes = processMemory.read().residentBytes
  // A preview leaves a margin, so that its undo fits too.
  const shareBytes = (loadBytes - usedBytes - (writes ? 1 : 2) * threadBytes) / 2
  const command = commandOf(query)
  const message = `This undo does not fit in the server's memory budget. Nothing was changed. Run this with your connection options: ${command}`
  const tooLarge = new HttpError(413, 'UNDO_TOO_LARGE', message, { details: { command } })
  if (shareBytes <= 0) throw tooLarge
  const answer = await inThread(context, reply, displaced, {
    root: path,
    deleted: true,
    toZxid: toZxid === undefined ? undefined : Number(toZxid),
    toTimeMs: toTime,
    partial: partial === true || !writes,
    writes,
    limit: { nodeCount: shareBytes / nodeBytes, valueBytes: shareBytes / valueFactor },
    digest: requireUser(reply.request).digest,
    requestBytesMax: context.config.juteMaxBuffer,
  })
  // The allocator would keep the thread's memory, which would count against the next request.
  if (processMemory.read().residentBytes > usedBytes + threadBytes) await processMemory.reclaim()
  if (!('code' in answer)) return { ...answer, command: commandOf({ path, ...answer.target }) }
  if (displaced.aborted && !writes)
    throw treeError('BUSY', "An administrator's request has ended this preview. Retry later.")
  const { code } = answer
  if (code === 'UNDO_TOO_LARGE') throw tooLarge
  if (!code.startsWith('UNDO_')) throw new ZooKeeperError(code as ZooKeeperErrorCode, { path })
  throw new HttpError(code === 'UNDO_DENIED' ? 403 : 409, code, answer.message, {
    details: { command },
  })
}

async function inThread(
  context: AdminContext,
  reply: FastifyReply,
  displaced: AbortSignal,
  job: UndoJob,
): Promise<UndoAnswer> {
  const user = requireUser(reply.request)
  const script = entryScript(import.meta, './undo-worker.ts')
  const resourceLimits = { maxYoungGenerationSizeMb: 8 }
  const worker = new Worker(script, { eval: true, workerData: job, resourceLimits })
  if (!job.writes) finished(reply.raw, { signal: displaced }, () => worker.postMessage('left'))
  try {
    for await (const [message] of on(worker, 'message', {
      signal: context.closing,
      close: ['exit'],
    }))
      if (message instanceof MessagePort) connect(context, user, message)
      else return message as UndoAnswer
  } catch (error) {
    if (!context.closing.aborted) throw error
  } finally {
    await worker.terminate()
  }
  throw treeError('UNAVAILABLE', 'The server is stopping. Repeat the request on another server.')
}

function connect(context: AdminContext, user: Credentials, port: MessagePort): void {
  const peer = { address: user.address, certificateName: user.certificateName }
  const link = context.operations()?.openConnection(peer, {
    opened: () => port.postMessage(null),
    received: (bytes) => port.postMessage(bytes),
    closed: () => port.close(),
  })
  if (link === undefined) port.close()
  else port.on('message', (bytes: Uint8Array) => link.send(bytes)).on('close', () => link.close())
}

function commandOf({ path, toZxid, toTime }: UndoQuery): string {
  const time = toTime === undefined ? '' : ` --to-time ${new Date(toTime).toISOString()}`
  return `quorate undo ${shellWord(path)} --deleted${toZxid ? ` --to-zxid ${toZxid}` : ''}${time}`
}
