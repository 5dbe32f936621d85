/** `quorate convert`: changes the consensus engine of a stopped ensemble, or the storage mode of stopped servers. */
import { Conversion } from '@quorate/data-tools/convert/conversion'
import { ConvertError } from '@quorate/data-tools/convert/convert-error'
import { abortEngineConversion, convertEngine } from '@quorate/data-tools/convert/engine-conversion'
import { convertStorage } from '@quorate/data-tools/convert/storage-conversion'
import { reasonOf } from '@quorate/data-tools/reporting'
import { type Command, defineCommand, type Failure } from '../arguments/command.ts'
import { namedServers } from '../ensemble/named-servers.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { type ConvertArguments, convertSyntax } from './convert-arguments.ts'
import { abortLine, dryRunLines, outcomeLines, planLines } from './convert-text.ts'

const ExitCode = { done: 0, failed: 1, arguments: 2, unusable: 3, waiting: 4 } as const

export const run: Command = defineCommand(convertSyntax, work, exitCodeOf)

async function work(options: ConvertArguments, messages: Messages): Promise<number> {
  const say = (lines: readonly string[]): void => lines.forEach(messages.say)
  const reporter = { ...messages, startProgress }
  const open = () => namedServers(options.paths, 'without' in options ? options.without : [])
  try {
    if (options.action === 'storage') await convertStorage(open, options, reporter)
    else if (options.action === 'abort') messages.say(abortLine(await abortEngineConversion(open)))
    else {
      const showPlan = (planned: Conversion): void => say(planLines(planned, options))
      const conversion = await convertEngine(open, options, reporter, showPlan)
      say((options.isDryRun ? dryRunLines : outcomeLines)(conversion, options))
      if (!options.isDryRun && conversion.plan.missing.length > 0) return ExitCode.waiting
    }
    return ExitCode.done
  } catch (cause) {
    if (cause instanceof ConvertError) throw cause
    const message = `The conversion did not finish: ${reasonOf(cause)}. Fix the error and run the same command again.`
    throw new ConvertError('CONVERT_WRITE_FAILED', message, { cause })
  }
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
