/** Guesses the language of a value from its first characters, only to colour it. */
export type Language = 'json' | 'xml' | 'yaml'

const examinedLength = 4_096
/** A document marker, a key or a list item. A URL has no space after its colon. */
const yamlStart = /^(?:---|[\w"'./-][^\s:=]{0,200}:(?: |$)|- )/

export function languageOf(text: string): Exclude<Language, 'json'> | undefined {
  const lines = text
    .slice(0, examinedLength)
    .split('\n')
    .map((line) => line.trim())
  const first = lines.find((line) => line !== '' && !line.startsWith('#')) ?? ''
  if (/^<[?!\w]/.test(first)) return 'xml'
  return yamlStart.test(first) ? 'yaml' : undefined
}
