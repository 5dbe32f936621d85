/** Translates Java's regular expressions and replacement strings. Syntax that would mean something else in JavaScript is refused. */

/** @returns the source of an equivalent expression for the flag `u` @throws Error */
export function translatePattern(pattern: string): string {
  let isInClass = false
  const source = pattern.replaceAll(
    /\\Q(.*?)(?:\\E|$)|\\(.)|\[\^?\]?|\]|&&/gsu,
    (text, quoted?: string, escaped?: string) => {
      if (quoted !== undefined) return quoted.replaceAll(/./gsu, literal)
      if (escaped !== undefined) {
        if ('pPv0'.includes(escaped)) throw unsupported(text)
        return /[a-z\d]/i.test(escaped) ? text : literal(escaped)
      }
      if (text === ']') {
        const wasInClass = isInClass
        isInClass = false
        return wasInClass ? text : literal(text)
      }
      if (isInClass || text.endsWith(']')) throw unsupported(text)
      isInClass = text !== '&&'
      return text
    },
  )
  return new RegExp(source, 'u').source
}

/**
 * Parses a replacement string, in which `$1` is a group and a backslash quotes the next character.
 * @returns literal text and group numbers
 * @throws Error
 */
export function parseReplacement(replacement: string, source: string): (string | number)[] {
  const groupCount = new RegExp(`${source}|`, 'u').exec('')!.length - 1
  return [...replacement.matchAll(/\\(.)|\$(\d+)|./gsu)].flatMap(([text, escaped, digits]) => {
    if (text === '$' || text === '\\') throw unsupported(text)
    if (digits === undefined) return [escaped ?? text]
    // Java takes as many digits as still name a group.
    let length = 1
    while (length < digits.length && Number(digits.slice(0, length + 1)) <= groupCount) length++
    const group = Number(digits.slice(0, length))
    if (group > groupCount) throw new Error(`the pattern has no group ${group}`)
    return [group, digits.slice(length)]
  })
}

function literal(character: string): string {
  return `\\u{${character.codePointAt(0)!.toString(16)}}`
}

function unsupported(text: string): Error {
  return new Error(`"${text}" is not supported at this position`)
}
