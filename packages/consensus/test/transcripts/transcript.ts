/**
 * Transcripts: scripts whose trace is written below each command.
 *
 *     # A comment.
 *     command with arguments
 *       a line of the expected trace
 *
 * A line without indentation is a command; what is indented below it is what it is expected to print. Comments and empty lines stay
 * as they are.
 */
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'

/** Receives the words of a command's line after the first. */
export type Command = (words: readonly string[]) => void

/** Executes the commands of one transcript. */
export abstract class TranscriptPlayer {
  protected abstract readonly commands: ReadonlyMap<string, Command>
  #lines: string[] = []
  /** The last line, if it is a message. The same message to several servers is one line. */
  #sending:
    | { readonly from: number; readonly to: readonly number[]; readonly text: string }
    | undefined

  /** @returns the transcript with the trace that was observed, which includes thrown errors */
  play(text: string): string {
    for (const line of text.split('\n')) {
      if (line.startsWith(' ')) continue
      this.#lines.push(line)
      this.#sending = undefined
      if (line === '' || line.startsWith('#')) continue
      const [name, ...words] = line.split(/\s+/)
      try {
        const command = this.commands.get(name)
        if (command === undefined) throw new Error(`there is no command ${name}`)
        command(words)
      } catch (error) {
        this.trace(`error: ${(error as Error).message}`)
      }
    }
    return this.#lines.join('\n')
  }

  protected trace(line: string): void {
    this.#sending = undefined
    this.#lines.push(`  ${line}`)
  }

  protected traceMessage(from: number, receiver: number, text: string): void {
    const last = this.#sending
    const isSame = last?.from === from && last.text === text && !last.to.includes(receiver)
    const to = isSame ? [...last.to, receiver] : [receiver]
    if (isSame) this.#lines.pop()
    this.trace(`${from} -> ${to.join(' ')}: ${text}`)
    this.#sending = { from, to, text }
  }
}

/** Parses `1-2` or `1->2`. */
export function pairIn(word: string): [number, number] {
  const [a, b] = word.split(/->?/).map(Number)
  return [a, b]
}

/** The words of the form `key=value`. */
export function valuesIn(words: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    words.filter((word) => word.includes('=')).map((word) => word.split('=') as [string, string]),
  )
}

/** Parses `epoch:counter` or `none`. */
export function zxidIn(text: string): Zxid {
  if (text === 'none') return -1
  const [epoch, counter] = text.split(':').map(Number)
  return makeZxid(epoch, counter)
}

/** Parses zxids and ranges that are separated by commas or spaces, such as `1:1-1:3,2:1`. */
export function zxidsIn(text: string): readonly Zxid[] {
  return (text.match(/[^ ,]+/g) ?? []).flatMap((range) => {
    const [first, last = first] = range.split('-').map(zxidIn)
    return Array.from({ length: last - first + 1 }, (_, at) => first + at)
  })
}
