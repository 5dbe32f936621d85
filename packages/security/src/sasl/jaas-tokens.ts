/** Splits a JAAS file into tokens, as Java's `StreamTokenizer` does for `ConfigFile`. */
import { ConfigError } from '@quorate/config/problems/config-problem'
import { strayCharacterIn } from '@quorate/config/values/stray-characters'

export interface JaasToken {
  readonly kind: 'word' | 'string' | 'symbol' | 'end'
  readonly text: string
  readonly line: number
}

/** The message never quotes the file, because any token may be part of a password. */
export function jaasError(path: string, line: number, problem: string): ConfigError {
  return new ConfigError('CONFIG_UNREADABLE', `JAAS file ${path} line ${line}: ${problem}`)
}

/** Receives a warning about a line that Java parses differently from how it looks. */
export type Suspect = (line: number, clause: string) => void

const blank = String.raw`[\0- ]+|/\*[^]*?\*/|/(?!\*)[^\n]*`
const word = String.raw`[A-Za-z$_*\u00a0-\uffff][\w$*.\u00a0-\uffff-]*`
const quoted = String.raw`"(?:[^"\\\n]|\\[^])*"`
const escapes: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

/**
 * @returns the tokens, of which the last has the kind `end`
 * @throws ConfigError
 */
export function jaasTokens(source: string, path: string, suspect: Suspect): JaasToken[] {
  const text = source.replace(/^\ufeff/, '').replaceAll(/\r\n?/g, '\n')
  const pattern = new RegExp(`(${blank})|(${word})|(${quoted})|[^]`, 'gy')
  const tokens: JaasToken[] = []
  let line = 1
  for (const match of text.matchAll(pattern)) {
    const [all, isBlank, isWord, isQuoted] = match
    const clause = suspicionOf(match)
    if (clause !== undefined) suspect(line, clause)
    if (isWord) tokens.push({ kind: 'word', text: all, line })
    else if (isQuoted) tokens.push({ kind: 'string', text: unescaped(all.slice(1, -1)), line })
    else if (all === '"') throw jaasError(path, line, 'a quoted value has no closing quote.')
    else if (!isBlank && all === '/') throw jaasError(path, line, 'a comment has no closing */.')
    else if (!isBlank) tokens.push({ kind: 'symbol', text: all, line })
    line += all.split('\n').length - 1
  }
  tokens.push({ kind: 'end', text: '', line: tokens.at(-1)?.line ?? 1 })
  return tokens
}

/**
 * Java reads every character above U+009F as a letter, so a pasted no-break space becomes part of the name that follows it. Removing
 * it would change passwords that work, and enable users that Apache ZooKeeper does not know.
 */
function suspicionOf(match: RegExpExecArray): string | undefined {
  const { 0: all, 1: isBlank, 2: isWord, 3: isQuoted, index, input } = match
  if (isBlank) {
    if (!/^\/(?!\*)/.test(all)) return undefined
    if (/[\u0085\u2028\u2029]/.test(all))
      return 'a Unicode line separator does not end the comment. Replace it with a line break'
    return /^\/(?!\/)/.test(all) && /\w/.test(input[index - 1] ?? '')
      ? 'a slash outside quotes starts a comment. Put the name or value in double quotes'
      : undefined
  }
  // The rest of the line shows what was meant to close an unclosed quote.
  const text = isQuoted
    ? all.slice(1, -1)
    : all === '"'
      ? input.slice(index).split('\n', 1)[0]!
      : all
  const isSymbol = isWord && /[^\0-\x7f\p{L}\p{M}\p{N}]/u.test(all)
  const stray = strayCharacterIn(text) ?? (isSymbol ? 'a non-ASCII dash or symbol' : undefined)
  if (stray !== undefined)
    return `${stray} is read as part of a name or value. Retype the line unless that is intended`
  return isQuoted && /\\/.test(text.replaceAll(/\\[\\"'0-7abfnrtv]/g, ''))
    ? 'a single backslash in a value is dropped. Write it twice'
    : undefined
}

function unescaped(text: string): string {
  return text.replaceAll(/\\([0-3][0-7]{2}|[0-7]{1,2}|[^])/g, (_, escape: string) =>
    /^[0-7]/.test(escape)
      ? String.fromCharCode(Number.parseInt(escape, 8))
      : (escapes[escape] ?? escape),
  )
}
