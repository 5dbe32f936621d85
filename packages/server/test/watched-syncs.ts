/** How the servers in this process make their files durable, from now until the end of a test. */
import fs, { constants } from 'node:fs'
import type { TestContext } from 'node:test'
import { exposeMocks } from './server-fixture.ts'

export interface WatchedSyncs {
  /** The stack of each call that has waited for the disk on this thread. */
  readonly blocking: (string | undefined)[]
  /** Files that were opened for direct writes. */
  readonly directPaths: string[]
}

export function watchSyncs(context: TestContext): WatchedSyncs {
  const watched: WatchedSyncs = { blocking: [], directPaths: [] }
  const flagsByDescriptor = new Map<number, number>()
  const { openSync, closeSync } = fs
  // A socket may get the same descriptor later.
  context.mock.method(fs, 'closeSync', (descriptor: number) => {
    flagsByDescriptor.delete(descriptor)
    closeSync(descriptor)
  })
  context.mock.method(fs, 'openSync', (...given: Parameters<typeof openSync>) => {
    const descriptor = openSync(...given)
    const flags = Number(given[1])
    flagsByDescriptor.set(descriptor, flags)
    if (flags & constants.O_DIRECT) watched.directPaths.push(String(given[0]))
    return descriptor
  })
  for (const name of ['fsyncSync', 'fdatasyncSync', 'writeSync'] as const) {
    const real = fs[name] as (...given: unknown[]) => unknown
    context.mock.method(fs, name, (descriptor: number, ...rest: unknown[]) => {
      if (name !== 'writeSync' || (flagsByDescriptor.get(descriptor) ?? 0) & constants.O_DSYNC)
        watched.blocking.push(new Error(name).stack)
      return real(descriptor, ...rest)
    })
  }
  exposeMocks(context)
  return watched
}
