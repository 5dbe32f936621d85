/**
 * Queues the requests to forget earlier values. A client repeats its request until the outcome is known, so its pings never wait.
 *
 * 1. A connection has one request at a time.
 * 2. Other clients' requests run one by one with a pause, and those of administrators do not wait for them.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { ForgetReply } from '@quorate/protocol/client/subtree-records'
import type { ForgetClient, ForgetHandler } from '@quorate/replica/access/forgotten-paths'
import { isSuper } from '@quorate/tree/acl/identity'
import type { ForgetParts } from './forget-history.ts'

const pending: ForgetReply = { code: 'pending', message: '', expiresAtMs: 0, snapshotCount: 0 }
const pauseMs = 100
/** A further request is queued when its client repeats it. */
const queuedCountMax = 1_000

export function forgetRequests(parts: ForgetParts): ForgetHandler {
  const jobByClient = new WeakMap<ForgetClient, { readonly path: string; reply: ForgetReply }>()
  let queue = Promise.resolve()
  let queuedCount = 0
  return (client, path) => {
    const known = jobByClient.get(client)
    if (known?.reply === pending) return pending
    jobByClient.delete(client)
    if (known?.path === path) return known.reply
    const job = { path, reply: pending }
    const run = async (): Promise<void> => {
      if (client.flow.isClosed) return
      const outcome = await import('./forget-history.ts')
        .then(({ forgetHistory }) => forgetHistory(parts, client, path))
        .catch(({ message }: Error) => ({
          code: 'FORGET_UNCONFIRMED',
          message: `The earlier values of ${path} may still be readable, so repeat the command. ${message}`,
        }))
      job.reply = { ...pending, ...outcome }
      await delay(pauseMs, undefined, { ref: false })
    }
    if (isSuper(client.identities)) void run()
    else if (queuedCount === queuedCountMax) return pending
    else {
      queuedCount++
      queue = queue.then(run).finally(() => queuedCount--)
    }
    jobByClient.set(client, job)
    return pending
  }
}
