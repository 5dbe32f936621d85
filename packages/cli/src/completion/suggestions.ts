/** The words that can complete a command line. Only the module of the command on that line is loaded. */
import type { Command } from '../arguments/command.ts'
import type { OptionSpec, Syntax } from '../arguments/syntax.ts'

export interface Suggestion {
  readonly word: string
  readonly help?: string
}

/** @param words those after `quorate`; the last one is incomplete, and may be empty */
export async function suggestionsFor(
  { syntax }: Command,
  words: readonly string[],
): Promise<readonly Suggestion[]> {
  const [first = '', ...rest] = words
  if (!('commands' in syntax)) return forCommand(syntax, words)
  if (rest.length === 0) {
    const all = Object.entries(syntax.commands).map(([word, { summary }]) => ({
      word,
      help: summary,
    }))
    return all.filter(({ word }) => word.startsWith(first))
  }
  if (!Object.hasOwn(syntax.commands, first)) return []
  return suggestionsFor((await syntax.commands[first]!.load()).run, rest)
}

function forCommand(syntax: Syntax<unknown>, words: readonly string[]): readonly Suggestion[] {
  const current = words.at(-1) ?? ''
  const matching = (all: readonly Suggestion[]) =>
    all.filter(({ word }) => word.startsWith(current))
  const among = (choices: readonly string[] = []) => matching(choices.map((word) => ({ word })))
  let awaiting: OptionSpec | undefined
  let hasOperand = false
  for (const word of words.slice(0, -1)) {
    if (word === '--') return []
    // Bash makes separate words of the `=` in `--to=raft` and the `:` in `zk1:2181`.
    if (word === '=') continue
    const option = syntax.options[word.replace(/^--?/, '')]
    if (word === ':') awaiting = { help: '' }
    else if (awaiting !== undefined) awaiting = undefined
    else if (!word.startsWith('-')) hasOperand = true
    else if (option?.value !== undefined) awaiting = option
  }
  if (awaiting !== undefined) return among(awaiting.choices)
  if (hasOperand && syntax.stopsAtOperand) return []
  if (!current.startsWith('-')) return hasOperand ? [] : among(syntax.operandChoices)
  const options = Object.entries(syntax.options)
    .filter(([, { isHidden }]) => isHidden !== true)
    .map(([name, { help }]) => ({ word: `--${name}`, help }))
  return matching([...options, { word: '--help', help: 'print the help' }])
}
