/**
 * Runs the commands with the version in a `packages` directory, and writes their outcomes to a file. They share this process, because
 * loading the source for each of them would take minutes.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from '../../packages/cli/src/arguments/command.ts'
import { commands, variables } from './commands.ts'

export interface CommandOutcome {
  readonly line: string
  readonly exitCode: number
  readonly output: readonly string[]
}

const [packages, outcomesFile] = process.argv.slice(2)
const { quorate } = (await import(join(packages!, 'cli/src/commands.ts'))) as {
  readonly quorate: Command
}
const environment = { ...process.env }
const outcomes: CommandOutcome[] = []
const notice = (text: string): void => void process.stderr.write(`${text}\n`)
for (const line of commands) {
  notice(`> ${line}`)
  const [, user, words] = /^(?:(\w+): )?(.*)$/.exec(line)!
  process.env = { ...environment, QUORATE_DIGEST_USER: user, QUORATE_DIGEST_PASSWORD: user }
  const output: string[] = []
  const args = words!.split(' ').map((word) => variables[word] ?? word)
  const exitCode = await quorate(args, {
    line: (text) => void output.push(text),
    notice,
    flush() {},
  })
  outcomes.push({ line, exitCode, output })
}
writeFileSync(outcomesFile!, JSON.stringify(outcomes))
