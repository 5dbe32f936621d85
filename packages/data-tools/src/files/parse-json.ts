/** Undefined if the text is not valid JSON, such as that of a damaged or incomplete file. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
