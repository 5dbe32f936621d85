/** Extracts system properties (`-Dname=value`) from the options of a Java command line. */

export interface SystemProperty {
  readonly name: string
  readonly value: string
  /** The variable or file that contains it. */
  readonly origin: string
}

export interface OptionWord {
  readonly text: string
  /** Whether quotes were removed from it. */
  readonly isQuoted: boolean
}

/** Returns the properties in order; the last one of a name wins. Other options are skipped. */
export function parseJvmFlags(flags: string, origin: string): readonly SystemProperty[] {
  return splitOptions(flags).flatMap(({ text }) => propertyOf(text, origin) ?? [])
}

export function propertyOf(word: string, origin: string): SystemProperty | undefined {
  if (!word.startsWith('-D') || word.length === 2) return undefined
  const equals = word.indexOf('=')
  // As in Java, a property without a value is empty.
  const name = equals === -1 ? word.slice(2) : word.slice(2, equals)
  return { name, value: equals === -1 ? '' : word.slice(equals + 1), origin }
}

/** Splits at white space outside single and double quotes. */
export function splitOptions(options: string): readonly OptionWord[] {
  return [...options.matchAll(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g)].flatMap(([word]) => {
    const text = word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2')
    const isQuoted = text !== word
    // Compose files and `docker --env-file` keep the quotes around a whole list of options.
    const isList = /^["']-/.test(word) && /\s-[DX]/.test(text)
    return (isList ? text.split(/\s+/) : [text]).map((part) => ({ text: part, isQuoted }))
  })
}

const argumentFileEscapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', f: '\f' }

/** Splits a Java argument file (`@file`): `#` starts a comment, and a backslash escapes only inside quotes. */
export function splitArgumentFile(content: string): readonly OptionWord[] {
  const quoted = /"((?:\\\n|\\.|[^"\\\n])*)"?|'((?:\\\n|\\.|[^'\\\n])*)'?/g
  const token = new RegExp(String.raw`#.*|(?:${quoted.source}|[^\s"'#])+`, 'g')
  const words = content.replaceAll(/\r\n?/g, '\n').match(token) ?? []
  return words
    .filter((word) => !word.startsWith('#'))
    .map((word) => ({
      text: word.replaceAll(quoted, (_, double?: string, single?: string) =>
        (double ?? single ?? '').replaceAll(
          /\\(?:\n\s*|(.))/g,
          (__, char: string = '') => argumentFileEscapes[char] ?? char,
        ),
      ),
      isQuoted: false,
    }))
}
