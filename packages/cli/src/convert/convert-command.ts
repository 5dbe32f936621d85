/** `quorate convert`: changes the consensus engine of a stopped ensemble, or the storage mode of stopped servers. */
import { type Command, defineCommand, type Failure } from '../arguments/command.ts'
import type { Messages } from '../terminal/messages.ts'
import { abortConversion, Conversion } from './conversion.ts'
import { serversText } from './conversion-plan.ts'
import { type ConvertArguments, convertSyntax, type Request } from './convert-arguments.ts'
import { ConvertError } from './convert-error.ts'
import { dryRunLines, outcomeLines, planLines } from './convert-text.ts'
import { ServerSelection } from './server-selection.ts'
import { convertStorage } from './storage-conversion.ts'
import { toolDisk, withDiskProgress } from '../offline/tool-disk.ts'

const ExitCode = { done: 0, failed: 1, arguments: 2, unusable: 3, waiting: 4 } as const

export const run: Command = defineCommand(convertSyntax, work, exitCodeOf)

async function work(options: ConvertArguments, messages: Messages): Promise<number> {
  const say = (lines: readonly string[]): void => lines.forEach(messages.say)
  let selection: ServerSelection | undefined
  try {
    if (options.action === 'storage') {
      await convertStorage(options, messages.say)
      return ExitCode.done
    }
    if (options.action === 'abort') {
      // Zab supports every setting, so no configuration prevents an abort.
      selection = new ServerSelection(options.paths, 'zab', [])
      return abort(selection, say)
    }
    selection = new ServerSelection(options.paths, options.to, options.without)
    await selection.checkPortsClosed()
    return await convert(selection, options, say)
  } catch (cause) {
    throw asConvertError(cause)
  } finally {
    selection?.release()
  }
}

type Say = (lines: readonly string[]) => void

async function convert(
  selection: ServerSelection,
  request: Request & { readonly action: 'convert' | 'dry-run' },
  say: Say,
): Promise<number> {
  const isDryRun = request.action === 'dry-run'
  if (!isDryRun) selection.lock()
  const conversion = await withDiskProgress(
    'Reading the histories',
    () => new Conversion(toolDisk, selection.servers, request),
  )
  say(planLines(conversion, request))
  if (isDryRun) {
    say(dryRunLines(conversion, request))
    return ExitCode.done
  }
  await withDiskProgress('Converting', () =>
    conversion.run((settings) => selection.configure(settings)),
  )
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

function exitCodeOf({ code }: Failure): number {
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
