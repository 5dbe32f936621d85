/** Parses the text of a value, or returns a sentence that says which values are allowed. */
import { nearestWord } from '@quorate/protocol/platform/nearest-word'
import type { ConfigKey, ValueKind } from '../keys/config-key.ts'

export type ConfigValue = number | boolean | string

/** Either a value, or a `problem` that says what is allowed and gives an example. */
export type ParsedValue =
  | { readonly value: ConfigValue; readonly problem?: undefined }
  | { readonly value?: undefined; readonly problem: string }

export function parseValue(key: ConfigKey, raw: string): ParsedValue {
  const value = valueOf(key.kind, raw)
  if (value !== undefined) return { value }
  const meant = key.kind.type === 'choice' ? suggestChoice(raw, key.kind.choices) : undefined
  if (meant !== undefined)
    return { problem: `Expected ${describeKind(key.kind)}. Did you mean ${key.name}=${meant}?` }
  const example = exampleOf(key)
  return {
    problem: `Expected ${describeKind(key.kind)}${example === undefined ? '' : `, for example ${key.name}=${example}`}.`,
  }
}

/** The choice that `raw` misspells or contains, as in `multi-paxos`. Short choices are too easily matched by accident. */
export function suggestChoice(raw: string, choices: readonly string[]): string | undefined {
  const words = choices.filter(({ length }) => length > 2)
  const contained = words.find((word) => raw.toLowerCase().includes(word.toLowerCase()))
  return contained ?? nearestWord(raw, words, raw.length > 3 ? 2 : 1)
}

function valueOf(kind: ValueKind, raw: string): ConfigValue | undefined {
  switch (kind.type) {
    case 'integer':
      // jute.maxbuffer is often written in hexadecimal.
      return within(
        kind,
        /^([+-]?\d{1,15}|(0x|#)[\da-f]{1,12})$/i.test(raw)
          ? Number(raw.replace('#', '0x'))
          : Number.NaN,
      )
    case 'decimal':
      return within(
        kind,
        /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?[df]?$/i.test(raw)
          ? Number.parseFloat(raw)
          : Number.NaN,
      )
    case 'switch':
      return switches.get(raw.toLowerCase())
    case 'choice':
      return kind.choices.find((choice) => choice.toLowerCase() === raw.toLowerCase())
    case 'interval':
      return intervalOf(raw, kind.bareUnitMs)
    case 'list':
      return raw
    default:
      return raw === '' ? undefined : raw
  }
}

const switches = new Map(Object.entries({ true: true, yes: true, false: false, no: false }))

function within(
  range: { readonly min: number; readonly max: number },
  value: number,
): number | undefined {
  return value >= range.min && value <= range.max ? value : undefined
}

const unitsMs: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}

/** As in Apache ZooKeeper, a negative purge interval means "never". */
function intervalOf(raw: string, bareUnitMs: number): number | undefined {
  const match = /^([+-]?\d{1,10})(ms|s|m|h|d)?$/.exec(raw)
  if (match === null) return undefined
  const unitMs = match[2] === undefined ? bareUnitMs : unitsMs[match[2]]!
  return Math.max(0, Number(match[1]) * unitMs)
}

/** Describes the allowed values of this kind, as a phrase to embed in a sentence. */
export function describeKind(kind: ValueKind): string {
  switch (kind.type) {
    case 'integer':
      return `an integer from ${kind.min} to ${kind.max}${kind.unit === '' ? '' : ` (${kind.unit})`}`
    case 'decimal':
      return `a number from ${kind.min} to ${kind.max}`
    case 'switch':
      return 'true or false'
    case 'choice':
      if (kind.choices.length === 1) return kind.choices[0]!
      return `one of ${kind.choices.map((choice) => (choice === '' ? '(empty)' : choice)).join(', ')}`
    case 'interval':
      return 'an integer, optionally followed by ms, s, m, h or d'
    default:
      return kind.form
  }
}

function exampleOf(key: ConfigKey): string | undefined {
  if (key.default !== undefined) return key.default === '' ? undefined : key.default
  switch (key.kind.type) {
    case 'integer':
      return key.name.endsWith('Port') ? '2181' : String(Math.max(key.kind.min, 0))
    case 'decimal':
      return String(key.kind.min)
    case 'switch':
      return 'true'
    case 'choice':
      return key.kind.choices[0]!
    case 'interval':
      return '1h'
    default:
      return undefined
  }
}

export function commaList(text: string): string[] {
  return text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
}
