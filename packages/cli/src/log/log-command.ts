/** `quorate log`: lists, verifies and truncates transaction log files. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { filesNamed } from '@quorate/data-tools/files/data-files'
import { partitionGuardName } from '@quorate/log/disk/data-directories'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { inspectFiles } from '../terminal/inspect-files.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { copyLines, copyLog, copyToJson } from './log-copying.ts'
import { type LogArguments, logSyntax } from './log-arguments.ts'
import { listLog, listLogAsJson, verifyLog } from './log-listing.ts'
import type { LogScan } from './log-scan.ts'

export const run: Command = defineCommand(logSyntax, (options, messages, output) => {
  const files = filesNamed(options.files, 'logs')
  return inspectFiles(files, messages, (file) => problemOf(file, { ...options, files }, output))
})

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
  const { action, files, wantsJson, filter } = options
  if (action === 'verify') return verifyLog(file, output, wantsJson)
  return (wantsJson ? listLogAsJson : listLog)(file, output, {
    filter,
    namesFile: files.length > 1,
  })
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
