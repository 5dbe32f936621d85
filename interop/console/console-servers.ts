/** The servers whose consoles the browser tests open. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../harness/ports.ts'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { openHistory, withDefaults, type ServerProcess } from '../../harness/server-process.ts'
import { eventually } from '../../harness/wait.ts'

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
    configuration: [
      'admin.enableServer=true',
      `admin.serverPort=${port}`,
      ...withDefaults([openHistory], configuration),
    ],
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
  /** The password of the administrator, `admin`. */
  readonly password: string
  readonly passwordFile: string
  readonly connectString: string
  readonly stop: () => Promise<void>
}

/** Runs the command behind `npm start`, on free ports. */
export async function startLocalEnsemble(args: readonly string[] = []): Promise<LocalEnsemble> {
  const directory = scratchDirectory('console')
  const program = await quorate.start(
    ['ensemble', '--client-port', '0', '--data-dir', join(directory, 'data'), ...args],
    { logFile: join(directory, 'output.log') },
  )
  const stop = (): Promise<void> => program.stop()
  try {
    const { input: output } = await program.awaitOutput(/Ctrl-C/)
    const members = [...output.matchAll(/^server (\d+) +(\w+) .*process (\d+).*$/gm)].map(
      ([line, id, role, pid]) => ({
        id: Number(id),
        role: role!,
        pid: Number(pid),
        url: new URL(/http:\S+/.exec(line)![0]).href,
      }),
    )
    await Promise.all(members.map(({ url }) => untilReady(url)))
    const passwordFile = join(directory, 'data/admin-password')
    const password = readFileSync(passwordFile, 'utf8').trim()
    return {
      members,
      password,
      passwordFile,
      connectString: /^connection string: (\S+)/m.exec(output)![1]!,
      stop,
    }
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
