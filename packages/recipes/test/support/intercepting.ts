/** Lets a test observe or change the calls that a recipe makes. */
import type { CreateOptions, ZooKeeper } from '@quorate/client/core'

export const sequenceMax = 0x7fff_ffff

type Call = (...args: unknown[]) => Promise<unknown>
type Interceptor = (name: string, args: unknown[], call: Call) => Promise<unknown>

const intercepted = new Set([
  'create',
  'createWithStat',
  'children',
  'delete',
  'exists',
  'get',
  'getWithStat',
])

/** A view of the client whose reads and creates go through `intercept`. */
export function intercepting(client: ZooKeeper, intercept: Interceptor): ZooKeeper {
  return new Proxy(client, {
    get(_, name) {
      const member: unknown = Reflect.get(client, name, client)
      if (typeof member !== 'function') return member
      const call = member.bind(client)
      if (name === 'chroot') return (...args: unknown[]) => intercepting(call(...args), intercept)
      if (typeof name !== 'string' || !intercepted.has(name)) return call
      return (...args: unknown[]) => intercept(name, args, call)
    },
  })
}

/** Numbers nodes as Apache ZooKeeper does: the counter overflows among creates in flight, and then falls back to its limit. */
export function apacheNumbering(first = sequenceMax - 2): Interceptor {
  const counters = new Map<string, { next: number; inFlightCount: number }>()
  return async (name, args, call) => {
    // Apache ZooKeeper does not list children in order of creation.
    if (name === 'children') return ((await call(...args)) as string[]).toReversed()
    const [prefix, value, options] = args as [string, unknown, CreateOptions | undefined]
    if (!options?.sequential) return await call(...args)
    const parent = prefix.slice(0, prefix.lastIndexOf('/'))
    const counter = counters.get(parent) ?? { next: first, inFlightCount: 0 }
    counters.set(parent, counter)
    if (counter.inFlightCount++ === 0) counter.next = Math.min(counter.next, sequenceMax)
    try {
      return await call(`${prefix}${counter.next++ | 0}`, value, { ...options, sequential: false })
    } finally {
      counter.inFlightCount--
    }
  }
}
