/** A command-line option that names a consensus engine. */
import { type ConsensusName, consensusNames, suggestChoice } from '@quorate/server'

/** @throws Error that lists the engines */
export function parseConsensusOption(option: string, text: string): ConsensusName {
  const name = consensusNames.find((each) => each === text.toLowerCase())
  if (name !== undefined) return name
  const meant = suggestChoice(text, consensusNames)
  throw new Error(
    `Invalid ${option} "${text}": expected one of ${consensusNames.join(', ')}.${meant === undefined ? '' : ` Did you mean ${meant}?`}`,
  )
}
