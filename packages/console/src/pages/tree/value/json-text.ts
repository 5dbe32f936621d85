/** Checks and indents JSON as text. No value is converted, so numbers, escapes and duplicate keys stay as they are. */
const depthMax = 32
const token = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^ \t\r\n{}[\],:"]+/g

/** @returns why the text is not JSON, or undefined if it is */
export function jsonProblem(text: string): string | undefined {
  try {
    JSON.parse(text.replace(/^\ufeff/, ''))
    return undefined
  } catch (error) {
    return (error as SyntaxError).message
  }
}

/** @returns the same text if it is not JSON, or is nested too deeply to indent */
export function indentJson(text: string): string {
  if (jsonProblem(text) !== undefined) return text
  let result = ''
  let depth = 0
  let isAfterOpening = false
  const newLine = (): string => `\n${'  '.repeat(depth)}`
  for (const [part] of text.matchAll(token)) {
    const isClosing = part === '}' || part === ']'
    if (isClosing) depth--
    if (isClosing !== isAfterOpening) result += newLine()
    isAfterOpening = part === '{' || part === '['
    if (isAfterOpening && ++depth > depthMax) return text
    result += part === ',' ? `,${newLine()}` : part === ':' ? ': ' : part
  }
  return text.endsWith('\n') ? `${result}\n` : result
}
