/** `quorate shell`: a command-line client with the commands and output of Apache ZooKeeper's zkCli. */
import { printableText } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import type { ShellOutput } from './command.ts'
import { CommandError } from './command-error.ts'
import { type LaunchOptions, shellSyntax } from './launch-options.ts'
import { runScript, runTerminal } from './line-reading.ts'
import { Shell } from './shell.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

export const run: Command = defineCommand(shellSyntax, work)

/** Runs the command at the end of the arguments, or else the commands from standard input. */
async function work(options: LaunchOptions): Promise<number> {
  ignoreClosedOutput()
  const security = await loadConnectionSecurity(options.connection, process.env, (text) =>
    processOutput.notice(`Warning: ${printableText(text)}`),
  )
  const shell = new Shell({ ...options, security }, processOutput, isInteractive(options))
  try {
    return (await runShell(shell, options)) ? 0 : 1
  } finally {
    await shell.close()
  }
}

const processOutput: ShellOutput = {
  line: (text) => void process.stdout.write(`${text}\n`),
  print: (text) => void process.stdout.write(text),
  notice: (text) => void process.stderr.write(`${text}\n`),
}

function isInteractive({ command }: LaunchOptions): boolean {
  return command.length === 0 && process.stdin.isTTY
}

async function runShell(shell: Shell, options: LaunchOptions): Promise<boolean> {
  if (isInteractive(options)) {
    process.stdout.write(`Connecting to ${options.servers}\nWelcome to ZooKeeper!\n`)
    shell.start()
  }
  if (options.waitsForConnection) {
    try {
      await shell.connected()
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      process.stderr.write(`${error.message}\n`)
      return false
    }
  }
  if (options.command.length > 0)
    return (
      (await shell.execute(options.command)) &&
      followWatch(shell, process.stdin.isTTY && process.stdout.isTTY)
    )
  return isInteractive(options)
    ? runTerminal(shell, { input: process.stdin, output: process.stdout })
    : runScript(shell, process.stdin)
}

/**
 * A watch ends with the session of a single command. Compatibility: zkCli exits at once. Scripts rely on that, so the shell waits for
 * the event only on a terminal.
 */
export async function followWatch(shell: Shell, isTerminal: boolean): Promise<boolean> {
  const { output } = shell
  if (shell.watch === undefined) return true
  if (!isTerminal) {
    output.notice(
      'The watch ends with this command. To wait for events in a script, use "quorate watch".',
    )
    return true
  }
  output.notice(
    `Waiting for ${shell.watch === 'once' ? 'the event' : 'events'}. Press Ctrl-C to stop.`,
  )
  const hasFired = await shell.watchEnded()
  if (!hasFired) output.notice('The session has expired, which has ended the watch.')
  return hasFired
}
