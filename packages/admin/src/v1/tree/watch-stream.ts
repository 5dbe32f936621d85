/** Sends the latest states of some nodes as server-sent events. */
import type { FastifyReply } from 'fastify'
import type { NodeState } from '../contract/nodes.ts'
import type { WatchEvent } from '../contract/watch.ts'
import { EventStream } from '../event-stream.ts'
import type { UserClient } from '../users/user-client.ts'
import { followNode } from './node-follower.ts'

const unsentBytesMax = 4 * 1_048_576

/** Resolves when the stream has ended. */
export async function streamStates(
  zk: UserClient,
  paths: ReadonlySet<string>,
  reply: FastifyReply,
): Promise<void> {
  const events = new EventStream(reply)
  events.start(...paths)
  if (events.signal.aborted) return
  const send = (event: WatchEvent): void => {
    if (reply.raw.writableLength > unsentBytesMax) reply.raw.destroy()
    else events.send(event)
  }
  const statesByPath = new Map<string, NodeState>()
  const early: WatchEvent[] = []
  const follow = (path: string): Promise<never> =>
    followNode(zk, path, events.signal, {
      started(state) {
        if (statesByPath.set(path, state).size < paths.size) return
        const nodes = [...paths].map((one) => ({ path: one, ...statesByPath.get(one)! }))
        for (const event of [{ type: 'ready', nodes } as const, ...early]) send(event)
      },
      changed: (event) => (statesByPath.size < paths.size ? void early.push(event) : send(event)),
    })
  await Promise.all([...paths].map(follow)).catch((cause: unknown) => events.end(cause))
}
