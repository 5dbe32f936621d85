/** Names the characters that editors and web pages leave in credentials. The names never reveal the text, which may be a secret. */

const kinds: readonly (readonly [RegExp, string])[] = [
  [/\ufeff/, 'a byte order mark'],
  [/[\u00a0\u2007\u202f]/, 'a no-break space'],
  [/\p{Cf}/u, 'a zero-width character'],
  [/[\u0085\u2028\u2029]/, 'a Unicode line separator'],
  [/(?! )\p{Zs}/u, 'a non-ASCII space'],
  [/(?![\t\r\n])\p{Cc}/u, 'a control character'],
  [/\ufffd/, 'a byte that is not valid UTF-8'],
  [/[“”„‟]|^[‘’‚«»]|[‘’«»]$/, 'a typographic quote'],
]

/** @returns a noun phrase for a character that is invisible or is easily mistaken for ASCII, or undefined if there is none */
export function strayCharacterIn(text: string): string | undefined {
  return kinds.find(([pattern]) => pattern.test(text))?.[1]
}

/**
 * @param subject starts the sentence, as in "The password in FILE"
 * @returns a sentence about what is probably not meant to be in a secret, or undefined if there is nothing
 */
export function describeStrayCharacters(subject: string, secret: string): string | undefined {
  if (secret === '') return `${subject} is empty.`
  const stray = strayCharacterIn(secret)
  const first = blankNames[secret[0]!]
  const last = blankNames[secret.at(-1)!]
  const findings = [
    first && `starts with ${first}`,
    last && `ends with ${last}`,
    /[\r\n]/.test(secret.trim()) && 'has more than one line',
    /^(["'])[^]*\1$/.test(secret) && 'is enclosed in quotes',
    stray && `contains ${stray}`,
  ].filter((finding) => typeof finding === 'string')
  if (findings.length === 0) return undefined
  return `${subject} ${findings.join(' and ')}, which counts as part of it.`
}

const blankNames: Readonly<Record<string, string>> = {
  ' ': 'a space',
  '\t': 'a tab',
  '\r': 'a carriage return',
  '\n': 'an extra line break',
}
