/** What the subcommands of `quorate users` and `quorate grants` share. */
import type { AccessChange } from '@quorate/admin/contract'
import { counted } from '@quorate/data-tools/reporting'
import { printableJson, printableText } from '@quorate/log'
import { type CommandEntry, defineCommand } from '../arguments/command.ts'
import type { OptionSpecs, Syntax, Values } from '../arguments/syntax.ts'
import type { AdminRequest } from '../connection/admin-request.ts'
import { adminOptions, adminTargetOf, requestTo } from '../connection/admin-target.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines, type TextOutput } from '../terminal/text-output.ts'
import { callApi } from '../traffic/api-call.ts'

export interface Call {
  /** For `/v1/access`. */
  readonly request: AdminRequest
  readonly isJson: boolean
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
  readonly example: string
  /** @throws Error that says which argument is wrong */
  check?(operands: readonly string[], values: Values<O>): void
  run(call: Call, operands: readonly string[], values: Values<O>): Promise<number | void>
}

const commonOptions = { json: { help: 'print one JSON object' }, ...adminOptions }

export function subcommand<const O extends OptionSpecs>(spec: Subcommand<O>): CommandEntry {
  const { operands: names = [] } = spec
  const run = defineCommand(
    {
      ...spec,
      usage: [[...names, '[options]'].join(' ')],
      operandsMax: names.at(-1)?.endsWith('...]') ? Infinity : names.length,
      options: { ...spec.options, ...commonOptions },
      examples: [`${spec.example} --digest-user admin`],
      exitCodes: { 0: 'success', 1: 'it failed' },
      parse(parsed, operands, { given }) {
        const values = parsed as Values<O> & Values<typeof commonOptions>
        const missing = names[operands.length]
        if (missing?.startsWith('[') === false) throw new Error(`${missing} is missing`)
        spec.check?.(operands, values)
        return { target: adminTargetOf(values, given, '/v1/access'), operands, values }
      },
    },
    async ({ target, operands, values }, messages, output) => {
      const request = await requestTo(target, messages)
      return spec.run({ request, isJson: values.json, messages, output }, operands, values)
    },
  )
  return { summary: spec.summary, load: async () => ({ run }) }
}

export function requestFor({ request }: Call, resource: string): AdminRequest {
  return { ...request, url: new URL(`/v1/access/${resource}`, request.url) }
}

export function sendChange(
  call: Call,
  method: NonNullable<AdminRequest['method']>,
  resource: string,
  input: object,
): Promise<AccessChange> {
  const request = { ...requestFor(call, resource), method }
  return method === 'DELETE'
    ? callApi<AccessChange>(request, 'warnings', input)
    : callApi<AccessChange>({ ...request, body: input }, 'warnings')
}

/** Makes a change, and prints its result. */
export async function change(...args: Parameters<typeof sendChange>): Promise<void> {
  const [call] = args
  const answer = await sendChange(...args)
  const { message, endedSessionCount: count } = answer
  const ended = count === undefined ? '' : ` Ended ${counted(count, 'session')}.`
  print(call, answer, [printableText(message + ended)])
  for (const warning of answer.warnings) call.messages.warn(warning)
}

/** @param lines already escaped */
export function print({ isJson, output }: Call, answer: object, lines: readonly string[]): void {
  printLines(output, isJson ? [printableJson(answer)] : lines)
}
