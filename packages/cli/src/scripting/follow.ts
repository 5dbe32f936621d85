/** Follows a watch for as long as a command runs, across lost connections and expired sessions. */
import { setTimeout as delay } from 'node:timers/promises'
import { type WatchedChange, ZooKeeperError } from '@quorate/client'
import { unless } from '@quorate/client/zookeeper-error'
import type { Client } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'

const retryAfterMs = 200

/**
 * Yields 'watching' once the watch is set, and then each change. The client must renew its session.
 * @throws ZooKeeperError NoAuth if the node cannot be read
 */
export async function* follow(
  zk: Client,
  { path, isRecursive = false }: { readonly path: string; readonly isRecursive?: boolean },
  messages: Messages,
): AsyncGenerator<WatchedChange | { readonly type: 'watching' }> {
  using changes = zk.watch(path, { recursive: isRecursive })
  await requireReadable(zk, path)
  using _ = warnOfDisconnects(zk, messages)
  yield { type: 'watching' }
  yield* changes
}

/** A server accepts a watch or a stream from a client that cannot read the node, and then reports nothing. @throws ZooKeeperError NoAuth */
export async function requireReadable(zk: Client, path: string): Promise<void> {
  await unless(zk.get(path), 'NoNode')
}

export function warnOfDisconnects(zk: Client, { warn }: Messages): Disposable {
  const stopListening = zk.on('state', ({ state }) => {
    if (state === 'disconnected') warn('The connection was lost. Reconnecting.')
  })
  return { [Symbol.dispose]: stopListening }
}

/** Repeats a read until a server answers it. */
export async function answered<R>(read: () => Promise<R>): Promise<R> {
  for (;;) {
    try {
      return await read()
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      if (!error.retryable && error.code !== 'SessionExpired') throw error
    }
    await delay(retryAfterMs)
  }
}
