/** Formats the help with `commander`. Only a request for help, or a wrong command, loads this module. */
import { Command, Option } from 'commander'
import { commandHint } from './guesses.ts'
import { exitCodesOf, type GroupSyntax, type Syntax, termOf } from './syntax.ts'

function helpText(command: Command, ...sections: readonly string[]): string {
  return [command.helpInformation().trimEnd(), ...sections].join('\n\n')
}

function namedCommand(name: string, usage: readonly string[], description: string): Command {
  const fullName = `quorate ${name}`.trim()
  return new Command(fullName)
    .usage(usage.join(`\n       ${fullName} `))
    .description(description)
    .helpOption('-h, --help', 'print this help')
    .configureHelp({ helpWidth: Math.min(process.stdout.columns || 100, 100) })
}

function commandOf(syntax: Syntax<unknown>): Command {
  const command = namedCommand(syntax.name, syntax.usage, syntax.description)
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
  return command.configureHelp({
    ...command.configureHelp(),
    optionTerm: (option) => termsByName.get(option.name()) ?? option.flags,
  })
}

export function commandHelp(syntax: Syntax<unknown>): string {
  const exitCodes = exitCodesOf(syntax).map(([code, meaning]) => `\n  ${code}  ${meaning}`)
  return helpText(commandOf(syntax), examplesOf(syntax), `Exit codes:${exitCodes.join('')}`)
}

function examplesOf({ name, examples }: Pick<GroupSyntax, 'name' | 'examples'>): string {
  const fullName = `quorate ${name}`.trim()
  return `Examples:${examples.map((example) => `\n  ${fullName} ${example}`.trimEnd()).join('')}`
}

function groupOf({ name, description, commands }: GroupSyntax): Command {
  const group = namedCommand(name, ['COMMAND [options]'], description).helpCommand(false)
  for (const [word, { summary, group: heading = 'Commands' }] of Object.entries(commands))
    group.command(word).summary(summary).helpGroup(`${heading}:`)
  return group.configureHelp({ ...group.configureHelp(), visibleOptions: () => [] })
}

export function groupHelp(syntax: GroupSyntax): string {
  const group = groupOf(syntax)
  const more = `Run "${group.name()} COMMAND --help" for the options of a command.`
  return helpText(group, examplesOf(syntax), more)
}

export function unknownCommand(syntax: GroupSyntax, words: readonly string[]): Error {
  const word = words[0]!
  if (word.startsWith('-'))
    return new Error(`Expected a command before the option ${/^[\w.-]*/.exec(word)![0]}.`)
  const hint = commandHint(syntax.name, words, [...Object.keys(syntax.commands), 'help']) ?? ''
  return new Error(`Unknown command ${JSON.stringify(word)}. ${hint}`)
}
