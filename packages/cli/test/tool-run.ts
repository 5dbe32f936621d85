/** Runs the offline commands in this process, and locates the fixtures that Apache ZooKeeper wrote. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { parseArguments } from '../src/arguments/parser.ts'
import type { Syntax } from '../src/arguments/syntax.ts'
import type { TextOutput } from '../src/terminal/text-output.ts'

export function fixturePath(name: string): string {
  return new URL(`fixtures/${name}`, import.meta.url).pathname
}

export function fixture(name: string): Buffer {
  return readFileSync(fixturePath(name))
}

export interface ToolRun {
  readonly code: number
  readonly output: string
  readonly notices: readonly string[]
}

type Command = (args: readonly string[], output: TextOutput) => Promise<number>

export async function runTool(command: Command, args: readonly string[]): Promise<ToolRun> {
  let output = ''
  const notices: string[] = []
  const code = await command(args, {
    line: (text) => void (output += `${text}\n`),
    notice: (text) => void notices.push(text),
    flush() {},
  })
  return { code, output, notices }
}

export function parse<A>(
  syntax: Syntax<A>,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): A {
  const result = parseArguments(syntax, args, environment)
  assert.ok(result !== 'help')
  return result.value
}

export function jsonLines(text: string): readonly Readonly<Record<string, unknown>>[] {
  return text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>)
}
