/** The arguments of `quorate restore`. */
import { parseArgs } from 'node:util'
import type { Zxid } from '@quorate/protocol'
import { wholeNumber } from '../arguments/command-line.ts'
import { parseZxid } from '../log/log-arguments.ts'

export interface RestoreArguments {
  readonly backup: string
  /** Each is `ZOO.CFG`, `ID=ZOO.CFG` or the directory of a `quorate ensemble`. */
  readonly servers: readonly string[]
  readonly output: string | undefined
  readonly logs: string | undefined
  readonly toZxid: Zxid | undefined
  readonly toTimeMs: number | undefined
  readonly epoch: number | undefined
  readonly replaces: boolean
  readonly isDryRun: boolean
}

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseRestoreArguments(args: string[]): RestoreArguments {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      output: { type: 'string' },
      logs: { type: 'string' },
      'to-zxid': { type: 'string' },
      'to-time': { type: 'string' },
      epoch: { type: 'string' },
      replace: { type: 'boolean', default: false },
      'dry-run': { type: 'boolean', default: false },
    },
  })
  const [backup, ...servers] = positionals
  const { output, logs, epoch, 'to-zxid': zxid, 'to-time': time } = values
  if (backup === undefined || servers.length === 0)
    throw new Error('Name the backup, and then the zoo.cfg of each server')
  if ([...positionals, output, logs].includes('')) throw new Error('A path is empty')
  if (output !== undefined && servers.length > 1) throw new Error('--output takes one zoo.cfg')
  if (zxid !== undefined && time !== undefined)
    throw new Error('Use only one of --to-zxid and --to-time')
  if ((zxid ?? time) !== undefined && logs === undefined)
    throw new Error('--to-zxid and --to-time require --logs')
  return {
    backup,
    servers,
    output,
    logs,
    toZxid: zxid === undefined ? undefined : parseZxid('--to-zxid', zxid),
    toTimeMs: time === undefined ? undefined : parseTime(time),
    epoch: epoch === undefined ? undefined : wholeNumber('--epoch', epoch),
    replaces: values.replace,
    isDryRun: values['dry-run'],
  }
}

/** The zone is required, so that the command means the same on every machine. */
function parseTime(text: string): number {
  const day = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?(?:Z|[+-]\d\d:\d\d)$/.exec(
    text,
  )?.[1]
  const timeMs = Date.parse(text.replace(' ', 'T'))
  // Date.parse turns 31 February into a day in March.
  if (day !== undefined && Number.isFinite(timeMs) && new Date(day).toISOString().startsWith(day))
    return timeMs
  throw new Error(
    `Invalid --to-time "${text}": expected a time with its zone, such as 2026-03-01T14:30:00Z`,
  )
}
