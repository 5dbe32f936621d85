/** Escapes stored text, so that printing it cannot break a line or control a terminal. */

/** C0, DEL, C1, the line and paragraph separators, and the bidirectional controls. Unicode properties would delay each command by 1 ms. */
const controls = String.raw`[\0-\x1f\x7f-\x9f\u2028\u2029\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]`
const controlPattern = new RegExp(controls, 'gu')
/** Also matches a backslash that would otherwise read as the start of an escape. */
const escapedPattern = new RegExp(String.raw`${controls}|\\(?=[\\nrtu]|${controls})`, 'gu')

const shortEscapes: Readonly<Record<string, string>> = {
  '\n': String.raw`\n`,
  '\r': String.raw`\r`,
  '\t': String.raw`\t`,
  '\\': String.raw`\\`,
}

/**
 * Replaces control characters with `\n`, `\r`, `\t` or `\uXXXX`. A backslash is doubled only where it could be mistaken for
 * the start of such an escape, so ordinary text is unchanged and different texts never print alike.
 */
export function printableText(text: string): string {
  return text.replace(escapedPattern, (found) => shortEscapes[found] ?? unicodeEscape(found))
}

/** One line of JSON in which the controls that `JSON.stringify` passes through are escaped too. It parses to the same value. */
export function printableJson(value: object | string): string {
  return JSON.stringify(value).replace(controlPattern, unicodeEscape)
}

function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}

/** Quotes a word for a command line that the user is to paste into a shell. */
export function shellWord(word: string): string {
  return /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}
