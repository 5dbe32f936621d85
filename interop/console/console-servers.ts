/** The servers whose consoles the browser tests open. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { eventually } from '../../harness/wait.ts'
import { freePort } from '../../harness/ports.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import type { ServerProcess } from '../../harness/server-process.ts'

export interface Standalone {
  /** The address of the console, with a trailing slash. */
  readonly url: string
  readonly connectString: string
  readonly server: ServerProcess
  readonly stop: () => Promise<void>
}

/** @param configuration further lines of zoo.cfg */
export async function startStandalone(
  configuration: readonly string[] = [],
  properties: Readonly<Record<string, string>> = {},
): Promise<Standalone> {
  const port = await freePort()
  const server = await startQuorate({
    configuration: ['admin.enableServer=true', `admin.serverPort=${port}`, ...configuration],
    properties,
  })
  const url = `http://127.0.0.1:${port}/`
  await untilReady(url)
  return { url, connectString: server.address, server, stop: () => server.dispose() }
}

export interface Member {
  readonly id: number
  /** The role at the start. */
  readonly role: string
  readonly pid: number
  readonly url: string
}

export interface LocalEnsemble {
  readonly members: readonly Member[]
  readonly connectString: string
  readonly stop: () => Promise<void>
}

/** Runs the command behind `npm start`, on free ports. */
export async function startLocalEnsemble(args: readonly string[] = []): Promise<LocalEnsemble> {
  const directory = mkdtempSync(join(tmpdir(), 'interop-console-'))
  const logFile = join(directory, 'output.log')
  const program = await ChildProgram.start({
    command: join(repositoryRoot, 'node_modules/.bin/quorate'),
    args: ['ensemble', '--client-port', '0', '--data-dir', join(directory, 'data'), ...args],
    logFile,
  })
  const stop = async (): Promise<void> => {
    await program.stop()
    rmSync(directory, { recursive: true, force: true })
  }
  try {
    const wait = { what: 'the ensemble', timeoutMs: 60_000, explain: () => program.logTail() }
    const output = await eventually(wait, () => {
      const text = readFileSync(logFile, 'utf8')
      return text.includes('Ctrl-C') ? text : undefined
    })
    const members = [...output.matchAll(/^server (\d+) +(\w+) .*process (\d+).*$/gm)].map(
      ([line, id, role, pid]) => ({
        id: Number(id),
        role: role!,
        pid: Number(pid),
        url: new URL(/http:\S+/.exec(line)![0]).href,
      }),
    )
    await Promise.all(members.map(({ url }) => untilReady(url)))
    return { members, connectString: /^connection string: (\S+)/m.exec(output)![1]!, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

async function untilReady(url: string): Promise<void> {
  await eventually({ what: `${url} to be ready`, timeoutMs: 30_000 }, async () => {
    const response = await fetch(`${url}readyz`).catch(() => undefined)
    await response?.body?.cancel()
    return response?.ok === true || undefined
  })
}
