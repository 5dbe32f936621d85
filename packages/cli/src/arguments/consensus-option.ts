/** A command-line option that names a consensus engine. */
import { suggestChoice } from '@quorate/config/values/config-value'
import { type ConsensusName, consensusNames } from '@quorate/consensus/engine/engine'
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
