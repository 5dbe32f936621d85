/** Splits a command line into options and operands with `util.parseArgs`, and explains what is wrong with it. */
import { parseArgs } from 'node:util'
import { nearMiss, optionByGuess } from './guesses.ts'
import { interpret, type SplitLine, type Syntax } from './syntax.ts'

/** An operand, although it starts with a dash. */
const negativeNumber = /^-(?:\d+|\d*\.\d+)(?:e[+-]?\d+)?$/

/**
 * @returns `help` if the user has asked for the help text instead of the command
 * @throws Error that says which argument is wrong, without the value of an unknown option, which may be a password
 */
export function parseArguments<A>(
  syntax: Syntax<A>,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = process.env,
): { readonly value: A } | 'help' {
  const line = split(syntax, syntax.normalize?.(args) ?? args)
  return line === 'help' ? line : { value: interpret(syntax, line, environment) }
}

export function isHelp(arg: string): boolean {
  return arg === '--help' || arg === '-h'
}

function split(syntax: Syntax<unknown>, args: readonly string[]): SplitLine | 'help' {
  const { options, stopsAtOperand } = syntax
  const end = args.includes('--') ? args.indexOf('--') : args.length
  if (!stopsAtOperand && args.slice(0, end).some(isHelp)) return 'help'
  const textsByOption = new Map<string, readonly string[]>()
  const operands: string[] = []
  for (const token of tokensOf(syntax, args)) {
    const arg = args[token.index]!
    if (token.kind === 'option-terminator') {
      // `parseArgs` also reports the second dash of `-r-f` as the end of the options.
      if (arg !== '--') throw unknownOption(syntax, arg)
    } else if (token.kind === 'positional') {
      operands.push(...(stopsAtOperand ? args.slice(token.index) : [arg]))
      if (stopsAtOperand) break
    } else if (!Object.hasOwn(options, token.name)) {
      const rest = stopsAtOperand ? args.slice(token.index) : []
      if ([token.rawName, ...rest].some(isHelp) && token.value === undefined) return 'help'
      throw unknownOption(syntax, arg)
    } else {
      const { name } = token
      textsByOption.delete(name.startsWith('no-') ? name.slice(3) : `no-${name}`)
      textsByOption.set(name, (textsByOption.get(name) ?? []).concat(textOf(syntax, token, args)))
    }
  }
  return { textsByOption, operands, trailing: args.slice(end + 1) }
}

type Token = NonNullable<ReturnType<typeof parseArgs>['tokens']>[number]

/** The strict mode would refuse a value that starts with a dash, and repeat passwords in its messages. */
function tokensOf({ options }: Syntax<unknown>, args: readonly string[]): readonly Token[] {
  const configs = Object.entries(options).map(([name, { value, short }]) => {
    const type = value === undefined ? 'boolean' : 'string'
    return [name, { type, ...(short !== undefined && { short }) }] as const
  })
  return parseArgs({
    // `parseArgs` would read -12 as two options. The caller finds the real text by the token's index.
    args: args.map((arg) => (negativeNumber.test(arg) ? '0' : arg)),
    options: Object.fromEntries(configs),
    strict: false,
    tokens: true,
  }).tokens
}

/** @returns the option's value, or nothing for a switch */
function textOf(
  { options }: Syntax<unknown>,
  { name, index, value, inlineValue }: Extract<Token, { kind: 'option' }>,
  args: readonly string[],
): readonly string[] {
  const placeholder = options[name]!.value
  if (placeholder === undefined) {
    if (value !== undefined) throw new Error(`--${name} takes no value.`)
    return []
  }
  if (inlineValue === true) return [value]
  const next = args[index + 1]
  // Otherwise `--output --dry-run` would run for real.
  if (next === undefined || /^--([a-z]|$)/.test(next))
    throw new Error(`--${name} needs a value, as in --${name} ${placeholder}.`)
  return [next]
}

function unknownOption({ options }: Syntax<unknown>, arg: string): Error {
  const [flag, name] = /^--?([\w.-]*)/.exec(arg)!
  const passwordFile = options[`${name}-file`]?.variable
  if (name!.endsWith('password') && passwordFile !== undefined)
    return new Error(
      `Unknown option ${flag}. Other users can see arguments, so pass --${name}-file, or set ${passwordFile.replace(/_FILE$/, '')}.`,
    )
  const names = Object.keys(options).filter((one) => options[one]!.isHidden !== true)
  const counterpart = names.find((one) => one === optionByGuess.get(name!))
  const meant = Object.hasOwn(options, name!) ? name : (counterpart ?? nearMiss(name!, names))
  return new Error(`Unknown option ${flag}.${meant ? ` Did you mean --${meant}?` : ''}`)
}
