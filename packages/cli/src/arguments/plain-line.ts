/** Splits the usual kind of command line without the parser library, which would add about 20 ms to the start of a server. */
import type { SplitLine, Syntax } from './syntax.ts'

/** @returns undefined unless the line has only operands and complete long options. The library reads, or explains, any other line. */
export function splitPlainLine(
  { options, stopsAtOperand }: Syntax<unknown>,
  args: readonly string[],
): SplitLine | undefined {
  const textsByOption = new Map<string, readonly string[]>()
  const operands: string[] = []
  for (let at = 0; at < args.length; at++) {
    if (!args[at]!.startsWith('-')) {
      operands.push(args[at]!)
      continue
    }
    const [, name = '', inline] = /^--(?!no-)([^=]+)(?:=(.*))?$/s.exec(args[at]!) ?? []
    if (!Object.hasOwn(options, name) || (stopsAtOperand && operands.length > 0)) return undefined
    const isSwitch = options[name]!.value === undefined
    const text = inline ?? (isSwitch ? undefined : args[++at])
    if (isSwitch !== (text === undefined) || text?.startsWith('-')) return undefined
    textsByOption.set(name, (textsByOption.get(name) ?? []).concat(text ?? []))
  }
  return { textsByOption, operands, trailing: [] }
}
