/** What the parts of the program share. They match codes, never messages. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import type { ZooKeeper } from '@quorate/client'
import type { TestServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'

export interface Setting {
  readonly server: TestServer
  readonly zk: ZooKeeper
  /** A second session, which the server has created and can therefore disturb. */
  readonly other: ZooKeeper
}

export type Parts = Readonly<Record<string, (setting: Setting) => Promise<void>>>

/** Unlike `assert.deepEqual`, it does not narrow the type of a property that changes later. */
export function same(found: unknown, expected: unknown): void {
  assert.deepEqual(found, expected)
}

export function fails(call: Promise<unknown>, code: string, fields: object = {}): Promise<void> {
  return assert.rejects(call, { code, ...fields })
}

/** Waits until `read` returns the expected value. It may throw until then. */
export async function soon(read: () => unknown, expected: unknown): Promise<void> {
  let found: unknown
  const isReached = async (): Promise<boolean> => {
    found = await Promise.resolve()
      .then(read)
      .catch((error: unknown) => error)
    return isDeepStrictEqual(found, expected)
  }
  const explain = (): string => `found ${String(found)}`
  await until(isReached, { what: read.toString(), timeoutMs: 20_000, explain })
}

export const positive = {
  parse(value: unknown): number {
    if (typeof value === 'number' && value > 0) return value
    throw new Error('not positive')
  },
}
