/** Where the shell's lines come from: a terminal with prompt, history and completion, or a stream of commands. */
import { createInterface } from 'node:readline/promises'
import { complete } from './completion.ts'
import { historyPath, historySize, readHistory, writeHistory } from './history-file.ts'
import { scriptLines } from './script-lines.ts'
import type { Shell } from './shell.ts'

/** One command after the other, whether or not the ones before failed. @returns whether all of them succeeded */
export async function runScript(shell: Shell, input: NodeJS.ReadableStream): Promise<boolean> {
  let hasSucceeded = true
  for await (const line of scriptLines(input)) {
    if ('problem' in line) shell.output.notice(line.problem)
    if ('problem' in line || !(await shell.executeLine(line.text))) hasSucceeded = false
    if (shell.hasQuit) break
  }
  return hasSucceeded
}

export interface Terminal {
  readonly input: NodeJS.ReadableStream
  readonly output: NodeJS.WritableStream
}

/**
 * Reads from the terminal until quit, Ctrl-C or the end of input. Ctrl-C leaves a command that is under way.
 * @returns whether the last command succeeded
 */
export async function runTerminal(shell: Shell, { input, output }: Terminal): Promise<boolean> {
  const path = historyPath(process.env)
  const lines = createInterface({
    input,
    output,
    history: readHistory(path),
    historySize,
    removeHistoryDuplicates: true,
    completer: (line: string) => completions(shell, line),
  })
  lines.on('history', (history: readonly string[]) => writeHistory(path, history))
  let hasSucceeded = true
  let isBusy = false
  let isClosed = false
  lines.once('close', () => (isClosed = true))
  lines.once('SIGINT', () => {
    lines.close()
    if (isBusy) void shell.abandon()
  })
  const prompt = (): void => {
    // The end of the session is an event too, and comes when no more is read.
    if (isBusy || isClosed) return
    lines.setPrompt(shell.prompt)
    lines.prompt(true)
  }
  shell.afterEvents(prompt)
  prompt()
  for await (const line of lines) {
    isBusy = true
    hasSucceeded = await shell.executeLine(line)
    if (shell.hasQuit || shell.isAbandoned) break
    isBusy = false
    prompt()
  }
  lines.close()
  return hasSucceeded
}

async function completions(shell: Shell, line: string): Promise<[string[], string]> {
  try {
    const { candidates, word } = await complete(line, (parent) =>
      shell.client().children(parent, { deadlineMs: completionMsMax }),
    )
    return [[...candidates], word]
  } catch {
    return [[], line]
  }
}

/** A Tab that the server does not answer at once offers nothing. */
const completionMsMax = 2000
