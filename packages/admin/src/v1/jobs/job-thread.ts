/**
 * Runs long work on the tree on a worker thread, in a session with the user's credentials. `job-session.ts` is the thread's side.
 *
 * A job that only reads ends with its connection, or when an administrator waits for another user's. One that writes does not.
 */
import { on } from 'node:events'
import { finished } from 'node:stream'
import { MessagePort, Worker } from 'node:worker_threads'
import { processMemory } from '@quorate/server/memory/process-memory'
import type { FastifyReply } from 'fastify'
import { type Credentials, requireUser } from '../../access/access.ts'
import type { AdminContext } from '../../admin-context.ts'
import { treeError } from '../tree/tree-error.ts'
import type { JobFailure, JobSession } from './job-session.ts'

/** The peak memory of the thread itself. */
const threadBytes = 40 * 1_048_576
/** The peak memory of each written node, in the thread and the tree together. */
const nodeBytes = 2_560
/** The peak memory of each byte of a written value, in the thread and the tree together. */
const valueFactor = 3

export interface JobLimit {
  readonly nodeCount: number
  readonly valueBytes: number
}

/** How much a job may hold within the memory budget, or undefined if not even its thread fits. */
export function jobLimitOf(context: AdminContext, isPreview: boolean): JobLimit | undefined {
  const { loadBytes } = context.requireParts().views.memory.pressure.budget
  const usedBytes = processMemory.read().residentBytes
  // A preview leaves a margin, so that the job that follows it fits too.
  const shareBytes = (loadBytes - usedBytes - (isPreview ? 2 : 1) * threadBytes) / 2
  if (shareBytes <= 0) return undefined
  return { nodeCount: shareBytes / nodeBytes, valueBytes: shareBytes / valueFactor }
}

export interface ThreadParts {
  readonly context: AdminContext
  readonly reply: FastifyReply
  /** See `JobQueue.run`. */
  readonly displaced: AbortSignal
  readonly script: string
}

/** @throws HttpError if the job was ended */
export async function runInThread<Answer extends object>(
  parts: ThreadParts,
  job: { readonly writes: boolean },
): Promise<Answer | JobFailure> {
  const { reply, displaced } = parts
  if (!job.writes && reply.raw.destroyed)
    throw treeError('BUSY', 'The caller has left while it waited.')
  const usedBytes = processMemory.read().residentBytes
  const answer = (await answerOf(parts, job)) as Answer | JobFailure
  // The allocator would keep the thread's memory, which would count against the next request.
  if (processMemory.read().residentBytes > usedBytes + threadBytes) await processMemory.reclaim()
  if ('code' in answer && displaced.aborted && !job.writes)
    throw treeError('BUSY', "An administrator's request has ended this one. Retry later.")
  return answer
}

async function answerOf(
  { context, reply, displaced, script }: ThreadParts,
  job: { readonly writes: boolean },
): Promise<unknown> {
  const user = requireUser(reply.request)
  const session: JobSession = { digest: user.digest, requestBytesMax: context.config.juteMaxBuffer }
  const resourceLimits = { maxYoungGenerationSizeMb: 8 }
  const worker = new Worker(script, { eval: true, workerData: { job, session }, resourceLimits })
  if (!job.writes) finished(reply.raw, { signal: displaced }, () => worker.postMessage('left'))
  try {
    for await (const [message] of on(worker, 'message', {
      signal: context.closing,
      close: ['exit'],
    }))
      if (message instanceof MessagePort) connect(context, user, message)
      else return message
  } catch (error) {
    if (!context.closing.aborted) throw error
  } finally {
    await worker.terminate()
  }
  throw treeError('UNAVAILABLE', 'The server is stopping. Repeat the request on another server.')
}

function connect(context: AdminContext, user: Credentials, port: MessagePort): void {
  const peer = { address: user.address, certificateName: user.certificateName }
  const link = context.parts()?.core.clientPort.openConnection(peer, {
    opened: () => port.postMessage(null),
    received: (bytes) => port.postMessage(bytes),
    closed: () => port.close(),
  })
  if (link === undefined) port.close()
  else port.on('message', (bytes: Uint8Array) => link.send(bytes)).on('close', () => link.close())
}
