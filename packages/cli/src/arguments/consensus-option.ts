/** A command-line option that names a consensus engine. */
import { type ConsensusName, consensusNames, suggestChoice } from '@quorate/server'
import type { TextOption } from './syntax.ts'

export function consensusOption(help: string): TextOption & { readonly read: typeof read } {
  return { value: 'ENGINE', choices: consensusNames, read, help }
}

function read(text: string, flag: string): ConsensusName {
  const name = consensusNames.find((each) => each === text.toLowerCase())
  if (name !== undefined) return name
  const meant = suggestChoice(text, consensusNames)
  throw new Error(
    `Invalid ${flag} "${text}": expected one of ${consensusNames.join(', ')}.${meant === undefined ? '' : ` Did you mean ${meant}?`}`,
  )
}
