/**
 * Payloads with the type information that Curator needs.
 *
 * Curator's `ServiceInstance.getPayload` has Jackson's `@JsonTypeInfo(use = CLASS, defaultImpl = Object)`, and
 * `JsonInstanceSerializer` casts the result to the consumer's payload class. An object without `@class` is read as a
 * map, and the cast throws. Jackson writes
 *
 *     an object                                 {"@class": "com.example.Details", ...}
 *     a String, Integer, Double or Boolean      the plain value
 *     anything else                             ["java.util.ArrayList", value]
 */
import type { Schema } from '@quorate/client/core'
import { isJsonObject } from '@quorate/protocol/platform/json'

const classKey = '@class'
const plainClasses: ReadonlySet<string> = new Set(
  ['String', 'Integer', 'Double', 'Boolean'].map((name) => `java.lang.${name}`),
)

/**
 * Adds the class to what `schema` writes, and removes it from what `schema` reads.
 * @throws TypeError for a class name that is empty or contains white space
 */
export function withJavaClass<P>(schema: Schema<P>, className: string): Schema<P> {
  if (typeof className !== 'string' || !/^\S+$/.test(className))
    throw new TypeError(
      `Invalid payloadClass ${JSON.stringify(className)}. Use a fully qualified Java class name, such as "com.example.Details".`,
    )
  return {
    parse: (value) => schema.parse(untagged(value, className)),
    encode: (value) =>
      tagged(schema.encode === undefined ? schema.parse(value) : schema.encode(value), className),
  }
}

function tagged(value: unknown, className: string): unknown {
  // A value such as a Date is not an object in JSON.
  const json: unknown = JSON.parse(JSON.stringify(value ?? null))
  if (json === null || plainClasses.has(className)) return json
  // A payload that names its own class, such as a subclass, keeps it.
  return isJsonObject(json) ? { [classKey]: className, ...json } : [className, json]
}

function untagged(value: unknown, className: string): unknown {
  if (Array.isArray(value) && value.length === 2 && value[0] === className) return value[1]
  if (!isJsonObject(value) || value[classKey] !== className) return value
  return Object.fromEntries(Object.entries(value).filter(([key]) => key !== classKey))
}
