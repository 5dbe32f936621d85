/** A service instance in the JSON format of Curator's x-discovery. Each has one node, `<base>/<service>/<id>`. */
import type { Schema, ValueCodec } from '@quorate/client/core'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'

/**
 * Curator's instance types. Dynamic instances end with their session; STATIC and PERMANENT ones
 * persist. `register` creates DYNAMIC instances.
 */
export type ServiceType = 'DYNAMIC' | 'STATIC' | 'PERMANENT' | 'DYNAMIC_SEQUENTIAL'

/** A part of a URI template: literal text, or a variable such as `scheme`, `address` or `port`. */
export interface UriPart {
  readonly value: string
  readonly variable: boolean
}

/** A parsed URI template. See {@link parseUriSpec} and {@link uriOf}. */
export interface UriSpec {
  readonly parts: readonly UriPart[]
}

/** An instance of a service, with the fields of Curator's ServiceInstance. */
export interface ServiceInstance<P> {
  /** The name of the service. */
  readonly name: string
  /** The id of this instance, unique within the service. */
  readonly id: string
  readonly address: string | null
  readonly port: number | null
  readonly sslPort: number | null
  /** Application data about the instance. */
  readonly payload: P
  /** The registration time in ms since the Unix epoch, or 0 if none was given. */
  readonly registrationTimeUTC: number
  readonly serviceType: ServiceType
  readonly uriSpec: UriSpec | null
  /** A disabled instance stays registered, but providers do not select it. */
  readonly enabled: boolean
}

const serviceTypes: ReadonlySet<unknown> = new Set<ServiceType>([
  'DYNAMIC',
  'STATIC',
  'PERMANENT',
  'DYNAMIC_SEQUENTIAL',
])

/** @param payload the schema of the payloads. Curator's payloads name a Java class in `@class`. */
export function instanceCodec<P>(payload: Schema<P>): ValueCodec<ServiceInstance<P>> {
  const schema: Schema<ServiceInstance<P>> = {
    parse: (value) => parseInstance(value, payload),
    encode: (instance) => ({
      name: instance.name,
      id: instance.id,
      address: instance.address,
      port: instance.port,
      sslPort: instance.sslPort,
      payload:
        payload.encode === undefined
          ? payload.parse(instance.payload)
          : payload.encode(instance.payload),
      registrationTimeUTC: instance.registrationTimeUTC,
      serviceType: instance.serviceType,
      uriSpec: instance.uriSpec,
      enabled: instance.enabled,
    }),
  }
  return valueCodecOf(schema) as ValueCodec<ServiceInstance<P>>
}

function parseInstance<P>(value: unknown, payload: Schema<P>): ServiceInstance<P> {
  if (typeof value !== 'object' || value === null)
    throw new TypeError('A service instance must be a JSON object.')
  const fields = value as Readonly<Record<string, unknown>>
  const serviceType = textOf({ serviceType: 'DYNAMIC', ...fields }, 'serviceType')
  if (!serviceTypes.has(serviceType))
    throw new TypeError(`The service instance has an unknown serviceType: ${serviceType}.`)
  return {
    name: textOf(fields, 'name'),
    id: textOf(fields, 'id'),
    address: fields['address'] == null ? null : textOf(fields, 'address'),
    port: numberOf(fields, 'port'),
    sslPort: numberOf(fields, 'sslPort'),
    payload: payload.parse(fields['payload'] ?? null),
    registrationTimeUTC: numberOf(fields, 'registrationTimeUTC') ?? 0,
    serviceType: serviceType as ServiceType,
    uriSpec: uriSpecOf(fields['uriSpec']),
    // Curator before 2.8 does not write this field.
    enabled: fields['enabled'] !== false,
  }
}

function textOf(fields: Readonly<Record<string, unknown>>, name: string): string {
  const value = fields[name]
  if (typeof value !== 'string')
    throw new TypeError(`The ${name} of a service instance must be a string.`)
  return value
}

function numberOf(fields: Readonly<Record<string, unknown>>, name: string): number | null {
  const value = fields[name] ?? null
  if (value !== null && typeof value !== 'number')
    throw new TypeError(`The ${name} of a service instance must be a number.`)
  return value
}

function uriSpecOf(value: unknown): UriSpec | null {
  if (value === undefined || value === null) return null
  const { parts } = value as { readonly parts?: unknown }
  if (!Array.isArray(parts))
    throw new TypeError('The uriSpec of a service instance must have a parts array.')
  return {
    parts: parts.map((part: Readonly<Record<string, unknown>>) => ({
      value: textOf(part, 'value'),
      variable: part['variable'] === true,
    })),
  }
}

/**
 * Parses a URI template in Curator's syntax, such as `{scheme}://{address}:{port}/`.
 * @throws TypeError for unbalanced braces
 */
export function parseUriSpec(text: string): UriSpec {
  const parts: UriPart[] = []
  for (const [piece] of text.matchAll(/\{[^{}]*\}|[^{}]+|[{}]/g)) {
    if (piece === '{' || piece === '}')
      throw new TypeError(
        `The URI template "${text}" has an unbalanced brace. Write {[} and {]} for literal braces.`,
      )
    const variable = piece.startsWith('{')
    parts.push({ value: variable ? piece.slice(1, -1).trim() : piece, variable })
  }
  return { parts }
}

/**
 * Builds the instance's URI from its `uriSpec`, or returns '' if it has none. Unknown variables are
 * replaced with ''.
 */
export function uriOf(instance: ServiceInstance<unknown>): string {
  const variables: Readonly<Record<string, string | number | null>> = {
    scheme: instance.sslPort === null ? 'http' : 'https',
    name: instance.name,
    id: instance.id,
    address: instance.address,
    port: instance.port,
    'ssl-port': instance.sslPort,
    'registration-time-utc': instance.registrationTimeUTC,
    'service-type': instance.serviceType.toLowerCase(),
    '[': '{',
    ']': '}',
  }
  const parts = instance.uriSpec?.parts ?? []
  return parts.map(({ value, variable }) => (variable ? (variables[value] ?? '') : value)).join('')
}
