/** `4lw.commands.whitelist`. As in Apache ZooKeeper, spaces around a word are ignored, case matters, and srvr is always allowed. */
import { nearestWord } from '@quorate/protocol/platform/nearest-word'
import { fourLetterWords, isKeeperWord, keeperControlWords, keeperWords } from './words.ts'
import { describeSource } from '../problems/config-problem.ts'
import { commaList } from '../values/config-value.ts'
import type { Settings } from '../settings/settings.ts'
import { withoutComment } from '../values/value-decoration.ts'

const name = '4lw.commands.whitelist'

interface WhitelistConfig {
  readonly fourLetterWords: ReadonlySet<string> | 'all'
  readonly keeperControlWords: readonly string[]
}

/** A malformed word is reported, not repaired: repairing it would open commands that have been closed so far. */
export function whitelistOf(settings: Settings): WhitelistConfig {
  const known = [...fourLetterWords, ...(settings.switch('quorate.keeperApi') ? keeperWords : [])]
  const allowed: readonly string[] = [...known, '*']
  const text = settings.text(name)
  const words = commaList(text)
  const isReadOnlyModeEnabled = settings.switch('readonlymode.enabled')
  const [setting] = settings.raw(name)
  for (const word of words.filter((one) => !allowed.includes(one))) {
    const shown = withoutComment(word).replace(/=[^]*/, '').slice(0, 40)
    settings.warn(
      'CONFIG_WORD_UNKNOWN',
      `${describeSource(setting!.source)}: ${name} contains ${shown}, which enables no command.${adviceFor(word, known)}`,
    )
  }
  if (isReadOnlyModeEnabled) words.push('isro')
  const scales = settings.optional('quorate.autoscale.observers') !== undefined
  if (scales || settings.switch('quorate.autopilot')) words.push('auto')
  const whitelist = words.includes('*') ? 'all' : new Set([...words, 'srvr'])
  const named = keeperControlWords.filter((word) => known.includes(word) && words.includes(word))
  const enabled = whitelist === 'all' ? ['*', ...named] : known.filter((it) => whitelist.has(it))
  settings.settle(name, enabled.join(','))
  return { fourLetterWords: whitelist, keeperControlWords: named }
}

function adviceFor(word: string, known: readonly string[]): string {
  if (isKeeperWord(word)) return ' It needs quorate.keeperApi=true.'
  if (withoutComment(word) !== word) return ' Move the comment to its own line.'
  if (/["'“”‘’]/.test(word)) return ' Remove the quotes.'
  if (/[[\]]/.test(word)) return ' Remove the brackets.'
  if (/[\s;]/.test(word)) return ' Separate the words with commas.'
  const meant = word.toLowerCase() === 'all' ? '*' : (nearestWord(word, known, 2) ?? '')
  return meant === '' ? '' : ` Did you mean ${meant}?`
}
