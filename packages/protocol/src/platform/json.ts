import { ifReadable } from './if-readable.ts'

/** Undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  return ifReadable((): unknown => JSON.parse(text))
}

export function isJsonObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Not enumerable, so that the object still equals a plain one with the same fields. */
const toJsonProperty: PropertyDescriptor = {
  value(this: object): object {
    // An application that has taught BigInt its own form keeps that form.
    if ('toJSON' in BigInt.prototype) return this
    const fields = Object.entries(this as Record<string, unknown>)
    return Object.fromEntries(
      fields.map(([name, value]) => [name, typeof value === 'bigint' ? String(value) : value]),
    )
  },
  writable: true,
  configurable: true,
}

/** Makes `JSON.stringify` write the object's bigint fields as decimal text, instead of throwing. @returns the same object */
export function withBigintsAsText<T extends object>(value: T): T {
  return Object.defineProperty(value, 'toJSON', toJsonProperty)
}
