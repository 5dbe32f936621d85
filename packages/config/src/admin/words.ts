/** The four-letter words that a whitelist can name. */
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
