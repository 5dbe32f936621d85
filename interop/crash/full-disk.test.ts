/** A standalone server with a full disk serves reads, and accepts writes again when there is space. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { dataLength, ephemeral, reconnect } from '../../harness/node-calls.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { eventually } from '../../harness/wait.ts'

const timeout = 60_000
const diskMb = 24
const data = 'x'.repeat(500_000)

describe('a standalone server on a small disk', () => {
  let server: ServerProcess
  let session: RawSession
  let disk: SmallDisk
  const written: string[] = []
  before(async () => {
    const dataDirectory = scratchDirectory('small-disk')
    disk = new SmallDisk(dataDirectory, diskMb)
    const configuration = ['preAllocSize=1024']
    server = await startQuorate({ dataDirectory, configuration })
    session = await RawSession.open(server.port)
  })
  after(async () => {
    session.abandon()
    await server.dispose()
    disk[Symbol.dispose]()
  })

  /** Reconnects and repeats the request whenever the server closes the connection. @returns the error code */
  function createRetrying(path: string): Promise<number> {
    return server.program.eventually(
      `a reply for ${path}`,
      async () => {
        const reply = await session.create(path, data).catch(() => undefined)
        if (reply === undefined) session = await reconnect(session, server)
        return reply?.err
      },
      20_000,
    )
  }

  test(
    'refuses writes with NotReadOnly when it is full, and serves reads',
    { timeout },
    async () => {
      assert.equal((await session.create('/ephemeral', data, ephemeral)).err, 0)
      disk.occupy(diskMb - 8)
      for (let err = 0, i = 0; err !== ErrorCode.NotReadOnly; i++) {
        const path = `/n${i}`
        err = await createRetrying(path)
        if (err === 0) written.push(path)
      }
      assert.ok(written.length > 0)
      for (const path of [...written, '/ephemeral'])
        assert.equal(await dataLength(session, path), data.length)
      assert.match(server.logTail(), /DISK_FULL/)
    },
  )

  test('accepts writes again when there is space, and has lost nothing', { timeout }, async () => {
    disk.free()
    const { sessionId } = session
    await eventually({ what: 'a write', timeoutMs: 20_000 }, async () => {
      const err = await createRetrying('/after')
      return err === 0 || err === ErrorCode.NodeExists || undefined
    })
    assert.equal(session.sessionId, sessionId)
    for (const path of [...written, '/ephemeral', '/after'])
      assert.equal(await dataLength(session, path), data.length, path)
    assert.match(server.logTail(), /DISK_HAS_ROOM/)
  })
})
