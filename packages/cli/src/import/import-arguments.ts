/** The arguments of `quorate import`. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../arguments/command-line.ts'
import { checkedPath } from '../export/export-format.ts'
import { type SessionArguments, sessionArgumentsOf, sessionFlags } from '../export/tool-session.ts'
import { type Existing, existingChoices } from './subtree-writer.ts'

export interface ImportArguments extends SessionArguments {
  readonly file: string
  /** If undefined, the exported path is used. */
  readonly to: string | undefined
  readonly existing: Existing
  readonly writesAcls: boolean
  readonly requestBytesMax: number
  readonly isDryRun: boolean
}

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseImportArguments(args: string[]): ImportArguments {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      ...sessionFlags,
      to: { type: 'string' },
      existing: { type: 'string', default: 'fail' },
      'without-acls': { type: 'boolean', default: false },
      'jute-maxbuffer': { type: 'string', default: '1048575' },
      'dry-run': { type: 'boolean', default: false },
    },
  })
  const [file = ''] = positionals
  if (file === '' || file === '-' || positionals.length > 1)
    throw new Error('Name one file to import. It is read twice, so it cannot be standard input')
  const existing = existingChoices.find((choice) => choice === values.existing)
  if (existing === undefined)
    throw new Error(
      `Invalid --existing "${values.existing}": expected one of ${existingChoices.join(', ')}`,
    )
  return {
    ...sessionArgumentsOf(values),
    file,
    to: values.to === undefined ? undefined : checkedPath('path', values.to),
    existing,
    writesAcls: !values['without-acls'],
    requestBytesMax: wholeNumber('--jute-maxbuffer', values['jute-maxbuffer']),
    isDryRun: values['dry-run'],
  }
}
