/**
 * The four-letter words: commands of four bytes, sent instead of a first frame and answered with text. Read as a frame
 * length they would be far above any limit, so the two cannot be mixed up.
 */
export const fourLetterWords = [
  'auto',
  'conf',
  'cons',
  'crst',
  'dirs',
  'dump',
  'envi',
  'gtmk',
  'hash',
  'isro',
  'mntr',
  'ruok',
  'srst',
  'srvr',
  'stat',
  'stmk',
  'wchc',
  'wchp',
  'wchs',
] as const

/** The words of ClickHouse Keeper that change the server's state. A whitelist of `*` does not include them. */
export const keeperControlWords = ['csnp', 'rqld', 'ydld'] as const
/** A server knows these only with `quorate.keeperApi`. */
export const keeperWords: readonly KeeperWord[] = ['apiv', 'ftfl', 'lgif', ...keeperControlWords]

export type KeeperControlWord = (typeof keeperControlWords)[number]
export type KeeperWord = 'apiv' | 'ftfl' | 'lgif' | KeeperControlWord

export function isKeeperWord(word: string): word is KeeperWord {
  return (keeperWords as readonly string[]).includes(word)
}

/** `admn` is not in the lists above, because the whitelist does not apply to it. */
export type FourLetterWord = (typeof fourLetterWords)[number] | KeeperWord | 'admn'

const wordsByCode = new Map<number, FourLetterWord>(
  [...fourLetterWords, ...keeperWords, 'admn' as const].map((word) => [codeOf(word), word]),
)

function codeOf(word: string): number {
  let code = 0
  for (let i = 0; i < word.length; i++) code = (code << 8) | word.charCodeAt(i)
  return code
}

/** The word whose four bytes, read as a big-endian signed integer, are `code`. */
export function wordOf(code: number): FourLetterWord | undefined {
  return wordsByCode.get(code)
}

/** What telnet sends when it closes (IAC IP IAC DO). It is not a word, but is not logged as an error either. */
export const telnetCloseCode: number = 0xfff4fffd | 0

/** Bytes that must follow the word before it can be answered: the mask of `stmk`. */
export function argumentLength(word: FourLetterWord): number {
  return word === 'stmk' ? 8 : 0
}
