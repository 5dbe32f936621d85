/** The arguments of `quorate log`. */
import { parseArgs } from 'node:util'
import type { Zxid } from '@quorate/protocol'

export interface LogArguments {
  readonly action: 'list' | 'verify' | 'recover' | 'chop'
  readonly files: readonly string[]
  readonly wantsJson: boolean
  /** The path of the copy. If undefined, the copy is written next to the input file. */
  readonly output: string | undefined
  /** The last transaction that a chop keeps. */
  readonly zxid: Zxid
}

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseLogArguments(args: readonly string[]): LogArguments {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      json: { type: 'boolean', default: false },
      verify: { type: 'boolean', default: false },
      recover: { type: 'boolean', default: false },
      chop: { type: 'string' },
      output: { type: 'string' },
    },
  })
  const { verify, recover, chop, output } = values
  const parsed = {
    files: positionals,
    wantsJson: values.json,
    output,
    zxid: chop === undefined ? 0 : parseZxid('--chop', chop),
  }
  if (positionals.length === 0) throw new Error('No log file was given')
  if ([verify, recover, chop !== undefined].filter(Boolean).length > 1) {
    throw new Error('Use only one of --verify, --recover and --chop')
  }
  if (output !== undefined && !recover && chop === undefined) {
    throw new Error('--output requires --recover or --chop')
  }
  if (output !== undefined && positionals.length > 1) {
    throw new Error(`--output takes one input file, but ${positionals.length} were given`)
  }
  if (recover) return { ...parsed, action: 'recover' }
  if (chop !== undefined) return { ...parsed, action: 'chop' }
  return { ...parsed, action: verify ? 'verify' : 'list' }
}

/** Hexadecimal with a 0x prefix, otherwise decimal, as in Apache ZooKeeper's tool. */
export function parseZxid(option: string, text: string): Zxid {
  const zxid = /^(0x[0-9a-f]+|\d+)$/i.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(zxid)) return zxid
  throw new Error(
    `${option} ${text} is not a valid zxid. Use a form such as 0x1a or 26, with an epoch below 2^21`,
  )
}
