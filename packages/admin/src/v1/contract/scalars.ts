/** The values that several resources of the JSON API share. */
import { pathProblem } from '@quorate/protocol/client/path'
import * as z from 'zod'

/** A 64-bit number does not fit in a JSON number, so it is a string. */
const hexadecimal = z.string().regex(/^0x[0-9a-f]{1,16}$/, 'expected 0x and hexadecimal digits')

export const zxidSchema = hexadecimal.describe('A transaction ID, such as 0x100000002')
export const sessionIdSchema = hexadecimal.describe('A session ID, such as 0x1000a3c5e2f0001')

export const pathSchema = z
  .string()
  .superRefine((path, context) => {
    const problem = pathProblem(path)
    if (problem !== undefined) context.addIssue(`invalid path, because ${problem}`)
  })
  .describe('The absolute path of a node')

function integerOf(text: unknown): unknown {
  return typeof text === 'string' && /^-?\d+$/.test(text) ? Number(text) : text
}

/** A whole number in a query string. Unlike `z.coerce`, it does not read an empty string as 0. */
export function queryInteger(min: number, max: number) {
  return z.preprocess(integerOf, z.int().min(min).max(max))
}

export const queryBoolean = z.enum(['true', 'false']).transform((text) => text === 'true')
