/** What the subcommands of `quorate users` and `quorate grants` share. */
import {
  type AccessRequest,
  asDryRun,
  needsConfirmation,
} from '@quorate/admin/v1/client/access-change'
import type { AccessChange } from '@quorate/admin/v1/contract/access'
import { counted } from '@quorate/protocol/platform/message-parts'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { type CommandEntry, defineCommand } from '../arguments/command.ts'
import type { OptionSpecs, Syntax, Values } from '../arguments/syntax.ts'
import { callApi } from '../connection/admin-api.ts'
import type { AdminServer } from '../connection/admin-request.ts'
import { adminOptions, adminTargetOf, adminServerOf } from '../connection/admin-target.ts'
import { warnOfIgnoredChroot } from '../connection/chroot-paths.ts'
import { confirm, isAttended } from '../terminal/confirmation.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines, type TextOutput, unlessClosed } from '../terminal/text-output.ts'
import { changeLines } from './impact-lines.ts'

export interface Call {
  readonly server: AdminServer
  readonly isJson: boolean
  readonly isDryRun: boolean
  /** Whether a person can, and wants to, confirm a change. */
  readonly mayAsk: boolean
  readonly messages: Messages
  readonly output: TextOutput
}

interface Subcommand<O extends OptionSpecs> extends Pick<
  Syntax<unknown>,
  'name' | 'description' | 'operandChoices'
> {
  readonly summary: string
  /** Such as `NAME` or `[ROLE...]`. */
  readonly operands?: readonly string[]
  readonly options?: O
  readonly isReadOnly?: true
  readonly example: string
  /** @throws Error that says which argument is wrong */
  check?(operands: readonly string[], values: Values<O>): void
  run(call: Call, operands: readonly string[], values: Values<O>): Promise<number | void>
}

const commonOptions = { json: { help: 'print one JSON object' }, ...adminOptions }
const changeOptions = {
  'dry-run': { help: 'list the clients that this would affect, and change nothing' },
  yes: { help: 'on a terminal, do not ask before clients lose access' },
}

export function subcommand<const O extends OptionSpecs>(spec: Subcommand<O>): CommandEntry {
  const { operands: names = [] } = spec
  const run = defineCommand(
    {
      ...spec,
      usage: [[...names, '[options]'].join(' ')],
      operandsMax: names.at(-1)?.endsWith('...]') ? Infinity : names.length,
      options: {
        ...spec.options,
        ...(!spec.isReadOnly && changeOptions),
        ...commonOptions,
      },
      examples: [`${spec.example} --digest-user admin`],
      exitCodes: { 0: 'success', 1: 'it failed' },
      parse(parsed, operands, { given }) {
        const values = parsed as Values<O> & Values<typeof commonOptions & typeof changeOptions>
        const missing = names[operands.length]
        if (missing?.startsWith('[') === false) throw new Error(`${missing} is missing`)
        spec.check?.(operands, values)
        return { target: adminTargetOf(values, given), operands, values }
      },
    },
    async ({ target, operands, values }, messages, output) => {
      const server = await adminServerOf(target, messages)
      const { json: isJson, 'dry-run': isDryRun, yes } = values
      const mayAsk = !yes && !isJson && isAttended()
      return spec.run({ server, isJson, isDryRun, mayAsk, messages, output }, operands, values)
    },
  )
  return { summary: spec.summary, load: async () => ({ run }) }
}

/** Makes a change, and prints its result. */
export async function change(call: Call, wanted: AccessRequest): Promise<number> {
  const exitCode = await review(call, wanted)
  if (exitCode === undefined) printResult(call, await callApi(call.server, wanted.route, wanted))
  return exitCode ?? 0
}

/** Prints a dry run, or asks if clients may be cut off. @returns the exit code, or undefined if the change is to be made */
export async function review(call: Call, wanted: AccessRequest): Promise<number | undefined> {
  if (!call.isDryRun && !call.mayAsk) return undefined
  const answer = await callApi(call.server, wanted.route, asDryRun(wanted))
  const impact = answer.impact!
  if (call.isDryRun) {
    const lead = printableText(
      `Dry run, so nothing has changed. The result would be: ${answer.message}`,
    )
    print(call, answer, [
      lead,
      ...(impact.clients.length > 0 ? [] : ['No live session is affected.']),
      ...changeLines(answer),
    ])
    for (const warning of answer.warnings) call.messages.warn(warning)
    return 0
  }
  if (!needsConfirmation(impact)) return undefined
  printEffect(call, answer)
  if (await confirm('Make this change?')) return undefined
  call.messages.warn('Nothing has changed.')
  return 1
}

export function printResult(call: Call, answer: AccessChange): void {
  const { message, endedSessionCount: count } = answer
  const ended = count === undefined ? '' : ` Ended ${counted(count, 'session')}.`
  print(call, answer, [printableText(message + ended)])
  printEffect(call, answer)
}

/** Writes to the standard error, because scripts read the standard output. */
export function printEffect(
  { isJson, output, messages, server }: Call,
  answer: AccessChange,
): void {
  for (const warning of answer.warnings) messages.warn(warning)
  if (isJson) return
  for (const line of changeLines(answer)) unlessClosed(() => output.notice(line))
  if (answer.undo !== undefined) warnOfIgnoredChroot(server.connectString, messages)
}

/** @param lines already escaped */
export function print({ isJson, output }: Call, answer: object, lines: readonly string[]): void {
  printLines(output, isJson ? [printableJson(answer)] : lines)
}
