/** Connects the I/O-free packages to the thread that runs them. */
import { randomInt } from 'node:crypto'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import { seedPathHash } from '@quorate/tree/store/path-hash'
import { progressed } from '../event-loop/progress.ts'
import { discardPages } from './discard-pages.ts'

let isPrepared = false

/** Call this before the thread builds its first tree. */
export function prepareThread(): void {
  if (isPrepared) return
  isPrepared = true
  seedPathHash(randomInt(2 ** 32))
  threadHooks.progressed = progressed
  threadHooks.discard = discardPages
}
