/** `quorate shell`: a command-line client with the commands and output of Apache ZooKeeper's zkCli. */
import { printableText } from '@quorate/log'
import { ConnectionOptionError } from '../connection/connection-error.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import type { ShellOutput } from './command.ts'
import { CommandError } from './command-error.ts'
import { errorText } from './error-text.ts'
import { launchHelp, type LaunchOptions, parseLaunchOptions } from './launch-options.ts'
import { runScript, runTerminal } from './line-reading.ts'
import { Shell } from './shell.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

/**
 * Runs the command at the end of the arguments, or else the commands from standard input.
 * @returns the exit code: 0 for success, 1 if a command failed, 2 for invalid arguments
 */
export async function run(args: readonly string[]): Promise<number> {
  if (args[0] === '--help' || args[0] === '-h') {
    process.stdout.write(`${launchHelp}\n`)
    return 0
  }
  ignoreClosedOutput()
  let options: LaunchOptions
  let shell: Shell
  try {
    options = parseLaunchOptions(args)
    const security = await loadConnectionSecurity(options.connection ?? {}, process.env, (text) =>
      processOutput.notice(`Warning: ${printableText(text)}`),
    )
    shell = new Shell({ ...options, security }, processOutput, isInteractive(options))
  } catch (error) {
    const isSecurity = error instanceof ConnectionOptionError
    processOutput.notice(
      isSecurity ? `Error: ${printableText(error.message)} (${error.code})` : errorText(error),
    )
    return 2
  }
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
  if (options.command.length > 0) return shell.execute(options.command)
  return isInteractive(options)
    ? runTerminal(shell, { input: process.stdin, output: process.stdout })
    : runScript(shell, process.stdin)
}
