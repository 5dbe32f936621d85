/** `quorate convert`: changes the consensus engine of a stopped ensemble, or the storage mode of stopped servers. */
import { printableText } from '@quorate/log'
import { readCommandLine } from '../arguments/command-line.ts'
import { printLines, StandardOutput, type TextOutput } from '../terminal/text-output.ts'
import { abortConversion, Conversion } from './conversion.ts'
import { serversText } from './conversion-plan.ts'
import { parseConvertArguments, type Request } from './convert-arguments.ts'
import { ConvertError } from './convert-error.ts'
import { dryRunLines, outcomeLines, planLines } from './convert-text.ts'
import { ServerSelection } from './server-selection.ts'
import { convertStorage } from './storage-conversion.ts'
import { toolDisk } from '../offline/tool-disk.ts'

const usage = `usage: quorate convert --to ENGINE --yes ZOO.CFG... [options]
       quorate convert --to ENGINE --yes DIRECTORY
       quorate convert --abort ZOO.CFG...
       quorate convert --storage MODE --yes ZOO.CFG...

Changes the consensus engine of a stopped ensemble. Every member, including
observers, gets the most recent history and a later epoch, and its zoo.cfg is
updated. DIRECTORY is the --data-dir of "quorate ensemble". If the command is
interrupted, run it again; a server refuses to start until it is converted.

If the members are on different machines, run the command on each machine with
that machine's zoo.cfg and --exchange. Pass the exchange directory from machine
to machine, or share it, and repeat until the command has exited with 0 on each.

With --storage, it converts the data of each listed server to another storage
mode, and updates its zoo.cfg. The other members may keep running. The memory
mode uses the files of Apache ZooKeeper. The tree need not fit in memory.

options
  --to ENGINE     zab, raft or paxos
  --storage MODE  memory or rocksdb
  --yes           confirm the conversion (required)
  --dry-run       check the servers and print the plan; change nothing
  --exchange DIR  a new directory for the members' reports and the chosen history
  --without IDS   leave out unavailable members, such as 3 or 4,5; a majority of
                  the voters must take part
  --abort         cancel a conversion that is still waiting for other members
  --help          print this help

exit codes
  0  the listed servers are converted, or the dry run or abort succeeded
  1  a file could not be written; fix the error and run the command again
  2  invalid arguments, or servers that do not belong together
  3  a server is running, or its files or the exchange directory are unusable
  4  waiting for the reports of other members
`

const ExitCode = { done: 0, failed: 1, arguments: 2, unusable: 3, waiting: 4 } as const

/** @returns the exit code */
export async function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  const options = readCommandLine(
    { name: 'convert', usage, parse: parseConvertArguments },
    args,
    output,
  )
  if (typeof options === 'number') return options
  const say = (lines: readonly string[]): void => printLines(output, lines.map(printableText))
  let selection: ServerSelection | undefined
  try {
    if (options.action === 'storage') {
      await convertStorage(options, (line) => say([line]))
      return ExitCode.done
    }
    if (options.action === 'abort') {
      // Zab supports every setting, so no configuration prevents an abort.
      selection = new ServerSelection(options.paths, 'zab', [])
      return abort(selection, say)
    }
    selection = new ServerSelection(options.paths, options.to, options.without)
    await selection.checkPortsClosed()
    return convert(selection, options, say)
  } catch (cause) {
    const error = asConvertError(cause)
    output.notice(`quorate convert: ${printableText(error.message)} (${error.code})`)
    return exitCodeOf(error)
  } finally {
    selection?.release()
  }
}

type Say = (lines: readonly string[]) => void

function convert(
  selection: ServerSelection,
  request: Request & { readonly action: 'convert' | 'dry-run' },
  say: Say,
): number {
  const isDryRun = request.action === 'dry-run'
  if (!isDryRun) selection.lock()
  const conversion = new Conversion(toolDisk, selection.servers, request)
  say(planLines(conversion, request))
  if (isDryRun) {
    say(dryRunLines(conversion, request))
    return ExitCode.done
  }
  conversion.run((settings) => selection.configure(settings))
  say(outcomeLines(conversion, request))
  return conversion.plan.missing.length === 0 ? ExitCode.done : ExitCode.waiting
}

function abort(selection: ServerSelection, say: Say): number {
  selection.lock()
  const ids = abortConversion(toolDisk, selection.servers)
  say([
    ids.length === 0
      ? 'No conversion is in progress on these servers.'
      : `Aborted: ${serversText(ids)} can start with the old engine. Abort on the other machines too, and delete every copy of the exchange directory.`,
  ])
  return ExitCode.done
}

function asConvertError(cause: unknown): ConvertError {
  if (cause instanceof ConvertError) return cause
  return new ConvertError(
    'CONVERT_WRITE_FAILED',
    `The conversion did not finish: ${(cause as Error).message.replace(/\.$/, '')}. Fix the error and run the same command again.`,
    { cause },
  )
}

function exitCodeOf({ code }: ConvertError): number {
  switch (code) {
    case 'CONVERT_WRITE_FAILED':
      return ExitCode.failed
    case 'CONVERT_CONTRADICTION':
    case 'CONVERT_MEMBERS_MISSING':
    case 'CONVERT_UNSUPPORTED':
      return ExitCode.arguments
    default:
      return ExitCode.unusable
  }
}
