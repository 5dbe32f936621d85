/** Finds the characters that come along when a name or a path is pasted. The text then looks right, but matches nothing. */

const invisible = String.raw`[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]`
/** Other scripts spell words with joiners, variation selectors and the ideographic space. */
const spelling = String.raw`(?<=[^\0-\x7f])(?:[\u200c\u200d\u3000](?=[^/])|[\ufe00-\ufe0f])`
/** A distinguished name escapes a space that ends its last value. */
const outerSpace = String.raw`(?<=^|/) |(?<!\\) (?=/|$)`
const stray = new RegExp(`${outerSpace}|(?! |${spelling})${invisible}`, 'gu')
const isInvisible = new RegExp(invisible, 'u')

const names: Readonly<Record<string, string>> = {
  ' ': 'SPACE',
  '\r': 'CR',
  '\n': 'LF',
  '\t': 'TAB',
  '\0': 'NUL',
}

/** Such as `CR` and `U+202E`. */
export function characterName(character: string): string {
  const digits = character.codePointAt(0)!.toString(16).toUpperCase()
  return names[character] ?? `U+${digits.padStart(4, '0')}`
}

/** The position of the last stray character. */
export function lastStrayIndex(text: string): number | undefined {
  return [...text.matchAll(stray)].at(-1)?.index
}

/** Such as `/orders‹SPACE›`. Any other text is unchanged. */
export function withStraysNamed(text: string): string {
  return text.replace(stray, (it) => `‹${characterName(it)}›`)
}

/** Removes the stray characters from both ends. */
export function trimStrays(text: string): string {
  const characters = Array.from(text)
  const start = characters.findIndex((it) => !isInvisible.test(it))
  const last = characters.findLastIndex((it) => !isInvisible.test(it))
  const isEscape = characters[last] === '\\' && characters[last + 1] === ' '
  return characters.slice(start, last + (isEscape ? 2 : 1)).join('')
}
