/** How a command declares its arguments. Parsing, help, shell completion and the reference page all derive from this declaration. */

export interface OptionSpec {
  readonly help: string
  /** The name of the option's value, such as FILE. A switch has none. */
  readonly value?: string
  /** One letter, without the dash. */
  readonly short?: string
  readonly default?: string
  /** Collects every occurrence. Otherwise the last one wins. */
  readonly multiple?: true
  /** The allowed values. With `read`, they serve only the shell completion. */
  readonly choices?: readonly string[]
  /** Converts a value. @throws Error that says what is allowed */
  readonly read?: (text: string, flag: string) => unknown
  /** The environment variable that applies if the option is not given. An empty variable counts as absent. */
  readonly variable?: string
  /** The heading under which the help lists the option. */
  readonly group?: string
  readonly isHidden?: boolean
}

export type TextOption = OptionSpec & { readonly value: string }
export type OptionSpecs = Readonly<Record<string, OptionSpec>>

type Item<O> = O extends { readonly read: (text: string, flag: string) => infer T }
  ? T
  : O extends { readonly choices: readonly (infer Choice)[] }
    ? Choice
    : string

type Value<O> = O extends { readonly multiple: true }
  ? readonly Item<O>[]
  : O extends { readonly default: string }
    ? Item<O>
    : O extends { readonly value: string }
      ? Item<O> | undefined
      : boolean

export type Values<O extends OptionSpecs> = { readonly [Name in keyof O]: Value<O[Name]> }

/** The names of the options on the command line, as opposed to defaults and variables. */
export type Given = ReadonlySet<string>

export interface Syntax<A, O extends OptionSpecs = OptionSpecs> {
  /** The words after `quorate`. */
  readonly name: string
  /** The forms of the command, without its name. */
  readonly usage: readonly string[]
  readonly description: string
  /** Default: 0. */
  readonly operandsMax?: number
  /** What the shell completion offers for the first operand. Default: file names. */
  readonly operandChoices?: readonly string[]
  /** Whether the first operand ends the options, as in zkCli. */
  readonly stopsAtOperand?: boolean
  readonly options: O
  /** Arguments, without the command's name. */
  readonly examples: readonly string[]
  /** 2, for invalid arguments, need not be listed. */
  readonly exitCodes: Readonly<Record<number, string>>
  /** Rewrites spellings that the parser does not know. */
  normalize?(args: readonly string[]): readonly string[]
  /**
   * @param line `trailing` has those operands that followed `--`
   * @throws Error that says which argument is wrong, and what is allowed
   */
  parse(
    values: Values<O>,
    operands: readonly string[],
    line: { readonly given: Given; readonly trailing: readonly string[] },
  ): A
}

export interface CommandListing {
  readonly summary: string
  /** The heading under which the help lists the command. */
  readonly group?: string
}

/** A command that only chooses among other commands. */
export interface GroupSyntax<Entry extends CommandListing = CommandListing> {
  /** Empty for `quorate` itself. */
  readonly name: string
  readonly description: string
  readonly examples: readonly string[]
  readonly commands: Readonly<Record<string, Entry>>
}

/** Infers the types of the values that `parse` receives from the options. */
export function defineSyntax<const O extends OptionSpecs, A>(syntax: Syntax<A, O>): Syntax<A> {
  return syntax
}

/** A command line that has been split into options and operands. A switch has no texts. */
export interface SplitLine {
  readonly textsByOption: ReadonlyMap<string, readonly string[]>
  readonly operands: readonly string[]
  readonly trailing: readonly string[]
}

/** Applies variables and defaults, and converts the values. @throws Error that says which argument is wrong */
export function interpret<A>(
  syntax: Syntax<A>,
  { textsByOption, operands, trailing }: SplitLine,
  environment: NodeJS.ProcessEnv,
): A {
  const { operandsMax = 0 } = syntax
  // The surplus argument is not repeated, because it may be the rest of an unquoted password.
  if (operands.length > operandsMax)
    throw new Error(
      `Too many arguments: expected ${operandsMax === 0 ? 'only options' : `at most ${operandsMax}`}, but got ${operands.length}.`,
    )
  const values = Object.entries(syntax.options).map(([name, option]) => [
    name,
    valueOf(name, option, textsByOption.get(name), environment),
  ])
  const given = new Set(textsByOption.keys())
  return syntax.parse(Object.fromEntries(values) as Values<OptionSpecs>, operands, {
    given,
    trailing,
  })
}

function valueOf(
  name: string,
  option: OptionSpec,
  texts: readonly string[] | undefined,
  environment: NodeJS.ProcessEnv,
): unknown {
  const { variable, choices, read } = option
  const inherited = (texts === undefined && variable && environment[variable]) || undefined
  const origin = inherited === undefined ? `--${name}` : variable!
  if (option.value === undefined)
    return inherited === undefined ? texts !== undefined : isOn(origin, inherited)
  const convert = (text: string): unknown => {
    if (read !== undefined) return read(text, origin)
    if (choices === undefined || choices.includes(text)) return text
    throw new Error(`Invalid ${origin} "${text}": expected one of ${choices.join(', ')}.`)
  }
  const fallback = inherited ?? option.default
  const all = texts ?? (fallback === undefined ? [] : [fallback])
  return option.multiple ? all.map(convert) : all.slice(-1).map(convert)[0]
}

/** A misspelt value must not silently turn TLS off. */
function isOn(variable: string, text: string): boolean {
  if (/^(?:true|yes|1)$/i.test(text)) return true
  if (/^(?:false|no|0)$/i.test(text)) return false
  throw new Error(`Invalid ${variable} "${text}": expected true or false.`)
}

export function exitCodesOf({ exitCodes }: Syntax<unknown>): readonly [string, string][] {
  return Object.entries({ 2: 'invalid arguments', ...exitCodes })
}

/** Such as `-r, --read-only` or `--output FILE`. */
export function termOf(name: string, { short, value }: OptionSpec): string {
  return `${short ? `-${short}, ` : ''}--${name}${value ? ` ${value}` : ''}`
}
