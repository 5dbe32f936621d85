/** Common requests on raw sessions. Unlike a real client, they never reconnect or retry unless they say so. */
import assert from 'node:assert/strict'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { OpCode } from '@quorate/protocol/client/op-code'
import { RawSession } from './raw-session.ts'
import type { ServerProcess } from './server-process.ts'
import { eventually } from './wait.ts'

export const shortSessionMs = 4_000
/** A session with this timeout needs no pings. */
export const longSessionMs = 120_000
export const ephemeral: CreateMode = CreateMode.ephemeral

export function openLongSession({ port }: ServerProcess): Promise<RawSession> {
  return RawSession.open(port, { timeOut: longSessionMs })
}

export async function create(session: RawSession, path: string, flags?: CreateMode): Promise<void> {
  assert.equal((await session.create(path, null, flags)).err, 0, path)
}

export async function sync(session: RawSession): Promise<void> {
  assert.equal((await session.sync('/')).err, 0)
}

export async function exists(session: RawSession, path: string, watch = false): Promise<boolean> {
  return (await session.call(OpCode.exists, pathWatchRequest, { path, watch })).err === 0
}

/** The length of the node's data, or undefined if it cannot be read. */
export async function dataLength(session: RawSession, path: string): Promise<number | undefined> {
  const data = await session.get(path)
  return typeof data === 'string' ? data.length : undefined
}

/** Creates the node in a session of its own. */
export async function createAt(server: ServerProcess, path: string): Promise<void> {
  await using session = await RawSession.open(server.port)
  await create(session, path)
}

/** Whether the server has the node after a sync. */
export async function existsAt(server: ServerProcess, path: string): Promise<boolean> {
  await using session = await RawSession.open(server.port)
  await sync(session)
  return await exists(session, path)
}

/** Whether the server acknowledged the node. A refused session and a lost connection count as no. */
export async function tryCreate(server: ServerProcess, path: string, data = ''): Promise<boolean> {
  let session: RawSession | undefined
  try {
    session = await RawSession.open(server.port)
    return (await session.create(path, data)).err === 0
  } catch {
    return false
  } finally {
    session?.abandon()
  }
}

/** Reconnects the session to the server, as soon as that accepts it. */
export function reconnect(session: RawSession, server: ServerProcess): Promise<RawSession> {
  const wait = { what: 'the session to resume', timeoutMs: 30_000, explain: () => server.logTail() }
  return eventually(wait, () => session.moveTo(server.port).catch(() => undefined))
}
