/** `quorate log`: lists, verifies and truncates transaction log files. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { partitionGuardName, printableJson, printableText } from '@quorate/log'
import { readCommandLine } from '../arguments/command-line.ts'
import { inspectFiles } from '../offline/tool-disk.ts'
import { copyLines, copyLog, copyToJson } from './log-copying.ts'
import { type LogArguments, parseLogArguments } from './log-arguments.ts'
import { listLog, listLogAsJson, verifyLog } from './log-listing.ts'
import type { LogScan } from './log-scan.ts'
import { StandardOutput, type TextOutput } from '../terminal/text-output.ts'

const usage = `usage: quorate log FILE... [options]

Prints the transactions in transaction log files, one per line, in the format of
ZooKeeper's TxnLogToolkit, and verifies every checksum. Line breaks and control
characters are printed as escapes (\\n, \\u001b). Problems are reported on
standard error, with the file and the offset.

options
  --json         print one JSON object per line, with data in base64
  --verify       print one summary line per file instead of the transactions
  --recover      copy the transactions before the first damage to FILE.fixed
  --chop ZXID    copy the transactions up to and including ZXID (0x1a or 26)
                 to FILE.chopped
  --output F     write the copy to F, which must not exist
  --help         print this help

The input files are never modified.

exit codes
  0  all files are intact, or the copy was written
  1  a file is damaged or torn, or could not be read or written
  2  invalid arguments
`

/** @returns the exit code */
export async function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  const options = readCommandLine({ name: 'log', usage, parse: parseLogArguments }, args, output)
  if (typeof options === 'number') return options
  return await inspectFiles('log', options.files, output, (file) =>
    problemOf(file, options, output),
  )
}

/** Runs the requested action on one file. @returns a description of its problem, if any */
async function problemOf(
  file: string,
  options: LogArguments,
  output: TextOutput,
): Promise<string | undefined> {
  if (options.action === 'recover' || options.action === 'chop') {
    return await copy(file, options, output)
  }
  if (isPartitionGuard(file)) {
    output.notice(
      `quorate log: skipped ${printableText(file)}, which only marks its directory as partitioned`,
    )
    return undefined
  }
  return scan(file, options, output).problem?.message
}

/** Whether this is the placeholder that keeps older servers from starting on partitioned data. Its name matches `log.*`. */
function isPartitionGuard(file: string): boolean {
  return (
    basename(file) === partitionGuardName &&
    readFileSync(file, 'latin1').startsWith('This is not a transaction log.')
  )
}

function scan(file: string, options: LogArguments, output: TextOutput): LogScan {
  const { action, files, wantsJson } = options
  if (action === 'verify') return verifyLog(file, output, wantsJson)
  if (wantsJson) return listLogAsJson(file, output)
  if (files.length > 1) output.line(`==> ${printableText(file)} <==`)
  return listLog(file, output)
}

async function copy(
  file: string,
  options: LogArguments,
  output: TextOutput,
): Promise<string | undefined> {
  const made = await copyLog(file, options)
  if (options.wantsJson) output.line(printableJson(copyToJson(file, made)))
  else for (const line of copyLines(file, made)) output.line(printableText(line))
  // Damage is expected with --recover. With --chop, it means that the copy did not reach the requested zxid.
  return options.action === 'chop' && made.endedBy === 'damage' ? made.reason : undefined
}
