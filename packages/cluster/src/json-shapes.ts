/** Checks that parsed JSON has the expected form. Unknown fields are allowed. */
import { isLabel } from './registry/id-allocation.ts'

export type Check = (value: unknown) => boolean

export const isText: Check = (value) => typeof value === 'string'
export const isFlag: Check = (value) => typeof value === 'boolean'
export const isName: Check = (value) => typeof value === 'string' && isLabel(value)
export const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0

export function oneOf(...choices: readonly unknown[]): Check {
  return (value) => choices.includes(value)
}

export function optional(check: Check): Check {
  return (value) => value === undefined || check(value)
}

export function listOf(check: Check): Check {
  return (value) => Array.isArray(value) && value.every(check)
}

export function shape(fields: Readonly<Record<string, Check>>): Check {
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    Object.entries(fields).every(([name, check]) => check((value as Record<string, unknown>)[name]))
}

/** An object whose `type` selects one of the shapes. */
export function variants(shapes: Readonly<Record<string, Readonly<Record<string, Check>>>>): Check {
  const checks = Object.entries(shapes).map(([type, fields]) =>
    shape({ type: oneOf(type), ...fields }),
  )
  return (value) => checks.some((check) => check(value))
}

export { parseJson } from '@quorate/protocol/platform/json'
