/**
 * The schemas of the values that occur in several records. Check a record with `v.is`, and go on with the value itself: `v.parse`
 * would drop the fields that a later release has added.
 */
import * as v from 'valibot'
import { isLabel } from './registry/id-allocation.ts'

export const count: v.GenericSchema<number> = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
export const label: v.GenericSchema<string> = v.pipe(v.string(), v.check(isLabel))
