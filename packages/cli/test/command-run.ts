/** Runs the `quorate` command from source, as its own process with piped standard streams. */
import { type ChildProcess, spawn, type SpawnOptionsWithoutStdio } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'

/** The arguments for Node that start the command. */
export const quorate = ['--conditions=source', new URL('../src/main.ts', import.meta.url).pathname]

const running = new Set<ChildProcess>()

/** Starts the command. Its environment is `options.env` on top of this process's. */
export function launchCommand(args: readonly string[], options: SpawnOptionsWithoutStdio = {}) {
  const env = { ...process.env, ...options.env }
  const child = spawn(process.execPath, [...quorate, ...args], {
    timeout: 120_000,
    ...options,
    env,
  })
  running.add(child.once('exit', () => running.delete(child)))
  let errors = ''
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (errors += chunk))
  const exited = once(child, 'close').then(([code]) => ({ code: code as number | null, errors }))
  return {
    child,
    exited,
    /** Each access starts a new reader of standard output. */
    get lines(): AsyncIterable<string> {
      return createInterface({ input: child.stdout })
    },
  }
}

/** Stops the commands that are still running. */
export async function stopCommands(): Promise<void> {
  for (const child of running) {
    child.stdout?.resume()
    child.kill('SIGTERM')
    await once(child, 'exit')
  }
}

export async function runCommand(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const { child, exited } = launchCommand(args, { env })
  const stdout = await text(child.stdout)
  const { code, errors } = await exited
  return { code, stdout, stderr: errors }
}
