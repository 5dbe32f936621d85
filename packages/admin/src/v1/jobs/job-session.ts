/** The thread's side of `job-thread.ts`. It posts a port for each connection that it needs, and then its answer. */
import { MessageChannel, parentPort, workerData } from 'node:worker_threads'
import { type Transport, ZooKeeperError } from '@quorate/client'
import { nodeWorld } from '@quorate/client/node/node-world'
import { ZooKeeper } from '@quorate/client/core'
import { UndoError } from '@quorate/data-tools/undo/undo-error'
import { CodedError } from '@quorate/protocol/platform/coded-error'

export interface JobSession {
  readonly digest: string | undefined
  readonly requestBytesMax: number
}

export interface JobFailure {
  readonly code: string
  readonly message: string
  /** The message without its remedy, for an `UndoError`. */
  readonly problem?: string | undefined
  /** The node, for a `ZooKeeperError`. */
  readonly path?: string | undefined
  /** The code of the error that has caused it, if any. */
  readonly causeCode?: string | undefined
}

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

/**
 * Runs the thread's job, and posts its result or its failure.
 * @param run receives the route's job, merged with the {@link JobSession}
 */
export async function serveJob(
  run: (zk: ZooKeeper<'bytes'>, job: never) => Promise<object>,
): Promise<void> {
  const { job, session } = workerData as { job: object; session: JobSession }
  const { digest, requestBytesMax } = session
  const options = {
    name: 'admin server',
    deadlineMs: 120_000,
    requestBytesMax,
    codec: 'bytes',
    onExpired: 'end',
  } as const
  const zk = new ZooKeeper('in-process', options, { ...nodeWorld, transport })
  // The only message says that nobody waits for the answer.
  parentPort!.once('message', () => void zk.close({ deadlineMs: 200 }))
  let answer: object
  try {
    if (digest !== undefined) await zk.addAuth('digest', digest)
    answer = await run(zk, { ...job, ...session } as never)
  } catch (error) {
    if (!(error instanceof CodedError || error instanceof ZooKeeperError)) throw error
    const causeCode = error.cause instanceof ZooKeeperError ? error.cause.code : undefined
    const path = error instanceof ZooKeeperError ? error.path : undefined
    answer = {
      code: error.code as string,
      message: error.message,
      problem: error instanceof UndoError ? error.problem : undefined,
      path,
      causeCode,
    } satisfies JobFailure
  }
  await zk.close({ deadlineMs: 1_000 })
  parentPort!.postMessage(answer)
}
