/** Recognises what templates and editors leave around a value. The properties syntax treats all of it as part of the value. */

export interface BareValue {
  readonly value: string
  /** What was removed, as a noun phrase such as "quotes". Undefined if nothing was removed. */
  readonly decoration: string | undefined
}

export function bareValue(raw: string): BareValue {
  const removed: string[] = []
  let value = raw
  const remove = (decoration: string, rest: string): void => {
    if (rest !== value) removed.push(decoration)
    value = rest
  }
  remove('surrounding spaces', value.trim())
  remove('invisible characters', value.replaceAll(/\p{Cf}/gu, ''))
  remove('an inline comment', withoutComment(value))
  remove('quotes', value.replace(/^["'“”„‘’]([^]*)["'“”‘’]$/, '$1').trim())
  return { value, decoration: removed.length === 0 ? undefined : removed.join(' and ') }
}

/** A comment starts with `#`, `//` or `; ` after a space, outside leading quotes. */
export function withoutComment(value: string): string {
  const quoted = /^(?:"[^"]*"|'[^']*')/.exec(value)?.[0].length ?? 0
  const start = value.slice(quoted).search(/\s(?:#|\/\/|;\s)/)
  return start === -1 ? value : value.slice(0, quoted + start).trimEnd()
}
