/** Directories, configurations and standalone servers for tests that use real files and sockets. */
import assert from 'node:assert/strict'
import { spawnSync, type SpawnSyncOptions, type SpawnSyncReturns } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { resolveConfig, type ServerConfig } from '@quorate/config/server-config'
import type { Codec } from '@quorate/protocol/jute/codec'
import type { ServerOptions } from '../src/lifecycle/server-inputs.ts'
import { Server } from '../src/server.ts'
import { LineLog } from '../../../harness/line-log.ts'
import type { RawSession } from '../../../harness/raw-session.ts'

let root: string | undefined

/** A new empty directory. It is removed when the process exits, so that it outlives the servers that use it. */
export function temporaryDirectory(): string {
  if (root === undefined) {
    root = mkdtempSync(join(tmpdir(), 'quorate-server-'))
    process.once('exit', () => rmSync(root!, { recursive: true, force: true, maxRetries: 5 }))
  }
  return mkdtempSync(join(root, 'test-'))
}

/** @returns the path of a new file with this content */
export function temporaryFile(name: string, content: string): string {
  const path = join(temporaryDirectory(), name)
  writeFileSync(path, content)
  return path
}

/** A standalone server on any free loopback port, with all four-letter words. */
export function standaloneConfig(dataDir: string, lines = ''): ServerConfig {
  const text = `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\n4lw.commands.whitelist=*\n${lines}`
  return resolveConfig({ file: { path: 'zoo.cfg', text } }).config
}

/** Starts a server that is stopped after the test. */
export async function startStandalone(
  t: TestContext,
  lines = '',
  {
    dataDir = temporaryDirectory(),
    ...options
  }: { dataDir?: string } & Partial<ServerOptions> = {},
): Promise<{ server: Server; log: LineLog; port: number; dataDir: string }> {
  const log = new LineLog()
  const server = await Server.start({ config: standaloneConfig(dataDir, lines), log, ...options })
  t.after(() => server.stop())
  return { server, log, port: server.port, dataDir }
}

/** For requests that have only a header. */
export const noBody: Codec<undefined> = { encode() {}, decode: () => undefined }

/** Waits until the server has closed the connection. */
export async function untilClosed({ client }: Pick<RawSession, 'client'>): Promise<void> {
  assert.ok(await client.awaitClose(60_000), 'the server closes the connection')
}

/** Makes the test's mocks of built-in modules visible to named imports, until the test ends. */
export function exposeMocks(t: TestContext): void {
  syncBuiltinESMExports()
  t.after(() => {
    t.mock.restoreAll()
    syncBuiltinESMExports()
  })
}

/** Blocks this thread, as a paused process or a slow disk does. */
export function blockFor(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs)
}

/** Runs an ES module in a new process, which may import source files. */
export function runScript(
  script: string,
  options: SpawnSyncOptions = {},
): SpawnSyncReturns<string> {
  const args = ['--conditions=source', '--input-type=module', '--eval', script]
  return spawnSync(process.execPath, args, {
    timeout: 60_000,
    killSignal: 'SIGKILL',
    ...options,
    encoding: 'utf8',
  })
}

/** Runs Node.js with a limit on open files. @returns its output, after checking that it reported no error */
export function runWithFileLimit(limit: number, ...args: readonly string[]): string {
  const command = ['-c', `ulimit -n ${limit}; exec "$0" --conditions=source "$@"`, process.execPath]
  const { stdout, stderr } = spawnSync('sh', [...command, ...args], {
    encoding: 'utf8',
    timeout: 60_000,
  })
  assert.equal(stderr, '')
  return stdout
}
