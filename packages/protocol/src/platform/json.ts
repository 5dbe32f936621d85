import { ifReadable } from './if-readable.ts'

/** Undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  return ifReadable((): unknown => JSON.parse(text))
}

export function isJsonObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
