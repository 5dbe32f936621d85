/** Plays a Quorate server that answers the requests of `zk` in order, and slowly. */
import assert from 'node:assert/strict'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { world, zk } from './fake-client.ts'
import type { GrantedSession, SeenRequest } from './fake-world.ts'

export const quorate = { timeOut: 30_000, capabilities: Capability.statChecks }

export async function leaseOn(session: GrantedSession = quorate) {
  await world.connect(zk, session)
  return zk.sessionLease(() => {})
}

export const read = () => zk.get('/a')
export const write = (bytes: number) => () =>
  zk.set('/a', new Uint8Array(bytes), { codec: 'bytes' })

/** @returns the error codes of the calls that have ended so far */
export function start(count: number, call: () => Promise<unknown>): string[] {
  const codes: string[] = []
  for (let n = 0; n < count; n++) call().catch(({ code }) => codes.push(code))
  return codes
}

/** Makes the calls, and answers all requests on one connection. Each call takes `eachMs`. */
export async function serve(count: number, call: () => Promise<unknown>, eachMs: number) {
  const codes = start(count, call)
  const link = world.lastLink
  const queue: SeenRequest[] = []
  while (codes.length < count) {
    queue.push(...(await world.sentRequests()))
    const { xid, type } = queue.shift()!
    if (type !== OpCode.ping) await world.advance(eachMs)
    assert.ok(!link.isClosed, 'the client has left the connection')
    link.reply(xid, { err: ErrorCode.NoNode })
    await world.settle()
  }
  for (const { xid } of [...queue, ...link.requests()]) await world.reply(xid)
}
