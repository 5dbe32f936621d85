/** Lets a test set the wall clock of the in-memory server, so that days pass at once, and collects the warnings of its clients. */
import { afterEach, beforeEach, mock } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { VirtualClock } from '@quorate/testkit/in-memory/virtual-clock'
import { bytesClient } from '../../src/foundation/bytes-client.ts'
import type { RecipeError } from '../../src/index.ts'
import { other, useInMemoryServer, zk } from '../support/in-memory-server.ts'

/** Friday, at 03:00 UTC. */
export const startMs: number = Date.parse('2027-01-08T03:00:00Z')
export const warnings: RecipeError[] = []

let wallMs = startMs

export function setClock(timeMs: number): void {
  wallMs = timeMs
}

export function useServersClock(): void {
  useInMemoryServer()
  beforeEach(() => {
    wallMs = startMs
    warnings.length = 0
    mock.method(VirtualClock.prototype, 'wallMs', () => wallMs)
    for (const client of [zk, other]) collectWarnings(client)
  })
  afterEach(() => mock.restoreAll())
}

function warn(warning: Error): void {
  warnings.push(warning as RecipeError)
}

function collectWarnings(client: ZooKeeper): void {
  const bytes = bytesClient(client)
  Object.defineProperty(bytes, 'world', { value: { ...bytes.world, warn } })
}

/** The value of a node after release 0.9.0 has claimed these keys. */
export function recordOf090(keys: readonly string[], forgottenUpTo?: string): string {
  const firings = keys.map((key) => ({ key, id: 'old', outcome: 'succeeded', claim: key }))
  return JSON.stringify({ version: 1, forgottenUpTo, firings })
}
