/** Checks a request of `OpCode.partitionAdmin`. Unknown fields are ignored, so that a later release can add some. */
import { pathProblem } from '@quorate/protocol/client/path'
import { isJsonObject, parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import { type AdminCall, unitPageLengthMax } from './admin-messages.ts'

export const requestLengthMax = 65_536

const path = v.message(
  v.pipe(
    v.string(),
    v.check((text) => pathProblem(text) === undefined),
  ),
  'an absolute path',
)
const group = integer(0, 2 ** 31 - 1)

const fieldsByType = new Map<unknown, Readonly<Record<string, v.GenericSchema>>>([
  ['overview', {}],
  [
    'units',
    {
      after: v.optional(path),
      limit: v.optional(integer(1, unitPageLengthMax)),
      group: v.optional(group),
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
  for (const [name, schema] of Object.entries(fields)) {
    const { issues } = v.safeParse(schema, request[name])
    if (issues !== undefined)
      return `The field ${name} is ${shown(request[name])}, and must be ${issues[0].message}.`
  }
  return request as AdminCall
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(text)
  return isJsonObject(value) ? value : undefined
}

function integer(min: number, max: number): v.GenericSchema<number> {
  const schema = v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max))
  return v.message(schema, `a whole number from ${min} to ${max}`)
}

function shown(value: unknown): string {
  if (value === undefined) return 'missing'
  if (typeof value === 'object' && value !== null) return 'an object or a list'
  return JSON.stringify(value).slice(0, 80)
}
