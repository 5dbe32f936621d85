/** Splits command lines and formats help with `commander`. A line that `splitPlainLine` accepts does not load this module. */
import { Command, CommanderError, Option } from 'commander'
import { commandHint, nearMiss, optionByGuess } from './guesses.ts'
import {
  exitCodesOf,
  type GroupSyntax,
  interpret,
  type SplitLine,
  type Syntax,
  termOf,
} from './syntax.ts'

/** The user has asked for this help text instead of the command. */
export class Help {
  readonly text: string

  constructor(command: Command, ...sections: readonly string[]) {
    this.text = [command.helpInformation().trimEnd(), ...sections].join('\n\n')
  }
}

/** @throws Error that says which argument is wrong, without the value of an unknown option, which may be a password */
export function parseArguments<A>(
  syntax: Syntax<A>,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = process.env,
): A | Help {
  const line = split(syntax, syntax.normalize?.(args) ?? args)
  return line instanceof Help ? line : interpret(syntax, line, environment)
}

function split(syntax: Syntax<unknown>, args: readonly string[]): SplitLine | Help {
  const command = commandOf(syntax)
  const textsByOption = new Map<string, string[]>()
  const end = args.includes('--') ? args.indexOf('--') : args.length
  if (!syntax.stopsAtOperand && args.slice(0, end).some(isHelp)) return helpOf(syntax, command)
  for (const name of Object.keys(syntax.options))
    command.on(`option:${name}`, (text?: string) => {
      const isSeparate = text !== undefined && !args.includes(`--${name}=${text}`)
      // Otherwise `--output --dry-run` would run for real.
      if (isSeparate && /^--([a-z]|$)/.test(text) && args.includes(text))
        throw missingValue(syntax, name)
      textsByOption.delete(name.startsWith('no-') ? name.slice(3) : `no-${name}`)
      textsByOption.set(name, (textsByOption.get(name) ?? []).concat(text ?? []))
    })
  try {
    const { operands, unknown } = command.parseOptions([...args])
    if (unknown.some(isHelp)) return helpOf(syntax, command)
    if (unknown.length > 0) throw unknownOption(syntax, unknown[0]!)
    return { textsByOption, operands, trailing: args.slice(end + 1) }
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    throw missingValue(syntax, /--([\w-]+)/.exec(error.message)![1]!)
  }
}

function isHelp(arg: string): boolean {
  return arg === '--help' || arg === '-h'
}

function missingValue({ options }: Syntax<unknown>, name: string): Error {
  return new Error(`--${name} needs a value, as in --${name} ${options[name]!.value}.`)
}

function unknownOption({ options }: Syntax<unknown>, arg: string): Error {
  const [flag, name] = /^--?([\w.-]*)/.exec(arg)!
  const isKnown = Object.hasOwn(options, name!)
  if (isKnown && arg.startsWith(`--${name}=`)) return new Error(`${flag} takes no value.`)
  const passwordFile = options[`${name}-file`]?.variable
  if (name!.endsWith('password') && passwordFile !== undefined)
    return new Error(
      `Unknown option ${flag}. Other users can see arguments, so pass --${name}-file, or set ${passwordFile.replace(/_FILE$/, '')}.`,
    )
  const names = Object.keys(options).filter((one) => options[one]!.isHidden !== true)
  const counterpart = names.find((one) => one === optionByGuess.get(name!))
  const meant = isKnown ? name : (counterpart ?? nearMiss(name!, names))
  return new Error(`Unknown option ${flag}.${meant ? ` Did you mean --${meant}?` : ''}`)
}

function silentCommand(name: string, usage: readonly string[], description: string): Command {
  const fullName = `quorate ${name}`.trim()
  return new Command(fullName)
    .usage(usage.join(`\n       ${fullName} `))
    .description(description)
    .helpOption('-h, --help', 'print this help')
    .exitOverride()
    .configureOutput({ writeOut() {}, writeErr() {} })
    .configureHelp({ helpWidth: Math.min(process.stdout.columns || 100, 100) })
}

function commandOf(syntax: Syntax<unknown>): Command {
  const command = silentCommand(syntax.name, syntax.usage, syntax.description)
  const termsByName = new Map<string, string>()
  // The help lists the groups in the order of their first options.
  const options = Object.entries(syntax.options).toSorted(
    ([, a], [, b]) => Number(a.group !== undefined) - Number(b.group !== undefined),
  )
  for (const [name, spec] of options) {
    const flags = termOf(name, { ...spec, value: spec.value === undefined ? '' : '<value>' })
    const help = spec.default === undefined ? spec.help : `${spec.help} (default ${spec.default})`
    const option = new Option(flags, help).hideHelp(spec.isHidden === true)
    command.addOption(option.helpGroup(`${spec.group ?? 'Options'}:`))
    termsByName.set(name, termOf(name, spec))
  }
  return command.passThroughOptions(syntax.stopsAtOperand === true).configureHelp({
    ...command.configureHelp(),
    optionTerm: (option) => termsByName.get(option.name()) ?? option.flags,
  })
}

function helpOf(syntax: Syntax<unknown>, command: Command): Help {
  const exitCodes = exitCodesOf(syntax).map(([code, meaning]) => `\n  ${code}  ${meaning}`)
  return new Help(command, examplesOf(syntax), `Exit codes:${exitCodes.join('')}`)
}

function examplesOf({ name, examples }: Pick<GroupSyntax, 'name' | 'examples'>): string {
  const fullName = `quorate ${name}`.trim()
  return `Examples:${examples.map((example) => `\n  ${fullName} ${example}`.trimEnd()).join('')}`
}

function groupOf({ name, description, commands }: GroupSyntax): Command {
  const group = silentCommand(name, ['COMMAND [options]'], description).helpCommand(false)
  for (const [word, { summary, group: heading = 'Commands' }] of Object.entries(commands))
    group.command(word).summary(summary).helpGroup(`${heading}:`)
  return group.configureHelp({ ...group.configureHelp(), visibleOptions: () => [] })
}

export function groupHelp(syntax: GroupSyntax): Help {
  const group = groupOf(syntax)
  const more = `Run "${group.name()} COMMAND --help" for the options of a command.`
  return new Help(group, examplesOf(syntax), more)
}

export function unknownCommand(syntax: GroupSyntax, words: readonly string[]): Error {
  const word = words[0]!
  if (word.startsWith('-'))
    return new Error(`Expected a command before the option ${/^[\w.-]*/.exec(word)![0]}.`)
  const hint = commandHint(syntax.name, words, [...Object.keys(syntax.commands), 'help']) ?? ''
  return new Error(`Unknown command ${JSON.stringify(word)}. ${hint}`)
}
