/** No reply leaves before a sync that covers its transaction: read from the system calls of the server. */
import assert from 'node:assert/strict'
import { constants, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { installForeignPrograms } from '../../harness/install.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { serversUnderTest } from '../../harness/servers-under-test.ts'
import { parseTrace, straceArgs, type SystemCall } from './system-call-trace.ts'

const logPath = /\/log\.[0-9a-f]+$/
const sessionCount = 3
const writesPerSession = 60
const pipelineDepth = 5

async function writeMarkers(port: number, number: number): Promise<readonly string[]> {
  const session = await RawSession.open(port)
  const markers = Array.from({ length: writesPerSession }, (_, i) => `/marker-${number}-${i}-`)
  let sentCount = 0
  for (let acknowledgedCount = 0; acknowledgedCount < markers.length; acknowledgedCount++) {
    for (; sentCount < Math.min(markers.length, acknowledgedCount + pipelineDepth); sentCount++)
      session.sendCreate(markers[sentCount]!, null)

    assert.equal((await session.reply()).err, 0)
  }
  await session.close()
  return markers
}

/** Whether the process has its log open so that a write is durable when it returns. */
function hasDurableWrites(pid: number): boolean {
  const log = readdirSync(`/proc/${pid}/fd`).find((descriptor) => {
    const link = `/proc/${pid}/fd/${descriptor}`
    // Sockets may be closing.
    return (
      statSync(link, { throwIfNoEntry: false })?.isFile() === true &&
      logPath.test(readlinkSync(link))
    )
  })
  const [, flags] = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/fdinfo/${log}`, 'utf8'))!
  return (Number.parseInt(flags!, 8) & constants.O_DSYNC) !== 0
}

/** Whether the marker's transaction was durable before the reply that names it: by its write, or by a sync behind that. */
function isCovered(calls: readonly SystemCall[], marker: string, isWriteDurable: boolean): boolean {
  const hex = Buffer.from(marker).toString('hex')
  const holding = calls.filter((call) => call.hex.includes(hex))
  const append = holding.find(({ target }) => logPath.test(target))
  const reply = holding.find(({ target }) => /^(TCP|socket)/.test(target))
  assert.ok(append, `the append of ${marker} is in the trace`)
  assert.ok(reply, `the reply to ${marker} is in the trace`)
  if (isWriteDurable) return append.endLine < reply.startLine
  return calls.some(
    ({ name, target, startLine, endLine }) =>
      (name === 'fdatasync' || name === 'fsync') &&
      target === append.target &&
      startLine > append.endLine &&
      endLine < reply.startLine,
  )
}

for (const underTest of serversUnderTest)
  for (const setting of ['quorate.directLog=true', 'quorate.directLog=false'])
    test(
      `${underTest.name} syncs before it answers (${setting})`,
      { timeout: 120_000 },
      async () => {
        installForeignPrograms()
        const traceFile = join(scratchDirectory('trace'), 'trace')
        await using server = await underTest.start({
          configuration: [setting],
          wrapper: ['strace', ...straceArgs, traceFile],
        })
        const perSession = Array.from({ length: sessionCount }, (_, i) =>
          writeMarkers(server.port, i),
        )
        const markers = (await Promise.all(perSession)).flat()
        const isWriteDurable = hasDurableWrites(server.pid)
        await server.stop()
        if (underTest.name === 'Quorate')
          assert.equal(`quorate.directLog=${isWriteDurable}`, setting)
        const calls = parseTrace(readFileSync(traceFile, 'latin1'))
        const early = markers.filter((marker) => !isCovered(calls, marker, isWriteDurable))
        assert.deepEqual(early, [], 'answered before their transaction was synced')
      },
    )
