/** The command line of a benchmark. The option `warmUp` is written `--warm-up`. */
import { tmpdir } from 'node:os'
import { parseArgs } from 'node:util'
import type { ConditionOptions } from '../servers/conditions.ts'
import { resultsDirectory } from './results.ts'

export interface Option<Value> {
  readonly default: Value
  /** Completes the sentence "--name must be …". */
  readonly expected: string
  /** @returns undefined if the text is not valid */
  parse(text: string): Value | undefined
}

export interface CommonOptions extends ConditionOptions {
  /** The directory for the servers' data. It should be on the disk that is to be measured. */
  readonly scratch: string
  /** The directory for results. */
  readonly results: string
  /** The path of the results file; empty for a new file under `results`. */
  readonly output: string
}

/** A string or a boolean is the default of an option that needs no validation. */
type Declaration = Option<unknown> | string | boolean
type ValueOf<D> = D extends Option<infer Value> ? Value : D extends boolean ? boolean : string
export type Values<Own> = { readonly [Key in keyof Own]: ValueOf<Own[Key]> } & CommonOptions

export function count(fallback: number): Option<number> {
  return numeric(fallback, 'a positive integer', (n) => Number.isSafeInteger(n) && n > 0)
}

export function positive(fallback: number): Option<number> {
  return numeric(fallback, 'a positive number', (n) => n > 0)
}

export function zeroOrMore(fallback: number): Option<number> {
  return numeric(fallback, 'zero or a positive number', (n) => n >= 0)
}

/** Names are matched without regard to case. */
export function someOf<Name extends string>(
  names: readonly Name[],
  fallback: readonly Name[] = names,
): Option<readonly Name[]> {
  return list(fallback, `some of ${names.join(', ')}`, (text) =>
    names.find((name) => name.toLowerCase() === text.toLowerCase()),
  )
}

function numeric(
  fallback: number,
  expected: string,
  isValid: (value: number) => boolean,
): Option<number> {
  const parse = (text: string) => (isValid(Number(text)) ? Number(text) : undefined)
  return { default: fallback, expected, parse }
}

function list<Item>(
  fallback: readonly Item[],
  what: string,
  parseItem: (text: string) => Item | undefined,
): Option<readonly Item[]> {
  const parse = (text: string) => {
    const items = text.split(',').map(parseItem)
    return items.includes(undefined) ? undefined : (items as Item[])
  }
  return { default: fallback, expected: `${what}, separated by commas`, parse }
}

/** Exits after printing the options for `--help`, and with status 2 if an option is unknown or not valid. */
export function parseOptions<Own extends Readonly<Record<string, Declaration>>>(
  own: Own,
): Values<Own> {
  const all = {
    ...own,
    fsyncMs: zeroOrMore(0),
    rttMs: own['rttMs'] ?? zeroOrMore(0),
    scratch: tmpdir(),
    results: resultsDirectory,
    output: '',
  }
  const options = Object.entries<Declaration>(all).map(([key, declared]) => ({
    key,
    flag: key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
    option: typeof declared === 'object' ? declared : undefined,
    fallback: typeof declared === 'object' ? declared.default : declared,
  }))
  const lines = options.map(({ flag, fallback }) => `  --${flag.padEnd(18)}${String(fallback)}`)
  const help = `Options and their defaults, which bench/README.md explains:\n${lines.join('\n')}\n`
  if (process.argv.includes('--help') || process.argv.includes('-h')) {
    process.stdout.write(help)
    process.exit(0)
  }
  try {
    const types = options.map(
      ({ flag, fallback }) =>
        [flag, { type: typeof fallback === 'boolean' ? 'boolean' : 'string' }] as const,
    )
    const { values } = parseArgs({ options: Object.fromEntries(types) })
    const parsed = options.map(({ key, flag, option, fallback }) => {
      const given = values[flag]
      if (given === undefined || option === undefined) return [key, given ?? fallback]
      const value = option.parse(String(given))
      if (value !== undefined) return [key, value]
      throw new Error(`--${flag} must be ${option.expected}, but is "${given}".`)
    })
    return Object.fromEntries(parsed)
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${help}`)
    return process.exit(2)
  }
}

/** The command-line arguments `--name value` for another program. */
export function toArguments(values: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(values).flatMap(([name, value]) => [`--${name}`, String(value)])
}
