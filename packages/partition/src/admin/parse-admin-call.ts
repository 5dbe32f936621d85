/** Checks a request of `OpCode.partitionAdmin`. Unknown fields are ignored, so that a later release can add some. */
import { pathProblem } from '@quorate/protocol/client/path'
import { isJsonObject, parseJson } from '@quorate/protocol/platform/json'
import { type AdminCall, unitPageLengthMax } from './admin-messages.ts'

export const requestLengthMax = 65_536

interface Field {
  readonly expected: string
  readonly isValid: (value: unknown) => boolean
  readonly isOptional?: boolean
}

const path: Field = {
  expected: 'an absolute path',
  isValid: (value) => typeof value === 'string' && pathProblem(value) === undefined,
}
const group = integer(0, 2 ** 31 - 1)

const fieldsByType = new Map<unknown, Readonly<Record<string, Field>>>([
  ['overview', {}],
  [
    'units',
    {
      after: optional(path),
      limit: optional(integer(1, unitPageLengthMax)),
      group: optional(group),
    },
  ],
  ['unit', { unit: path }],
  ['move', { unit: path, to: group }],
])

/** @returns the request, or a sentence that says what is wrong with it */
export function parseAdminCall(text: string): AdminCall | string {
  if (text.length > requestLengthMax)
    return `The request has ${text.length} characters, and the limit is ${requestLengthMax}.`
  const request = parseObject(text)
  if (request === undefined) return 'The request is not a JSON object.'
  const fields = fieldsByType.get(request['type'])
  if (fields === undefined)
    return `The type is ${shown(request['type'])}. Use one of ${[...fieldsByType.keys()].join(', ')}.`
  for (const [name, { expected, isValid, isOptional }] of Object.entries(fields)) {
    const value = request[name]
    if (value === undefined ? isOptional !== true : !isValid(value))
      return `The field ${name} is ${shown(value)}, and must be ${expected}.`
  }
  return request as AdminCall
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(text)
  return isJsonObject(value) ? value : undefined
}

function integer(min: number, max: number): Field {
  return {
    expected: `a whole number from ${min} to ${max}`,
    isValid: (value) =>
      Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
  }
}

function optional(field: Field): Field {
  return { ...field, isOptional: true }
}

function shown(value: unknown): string {
  if (value === undefined) return 'missing'
  if (typeof value === 'object' && value !== null) return 'an object or a list'
  return JSON.stringify(value).slice(0, 80)
}
