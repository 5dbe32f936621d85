/**
 * The generated parts of docs/reference/command-line.md, from the declarations of the commands. A command that needs no further text
 * has no region of its own, and appears in the region "other commands". What commands share is described once.
 */
import { slug } from 'github-slugger'
import type { Command } from '../packages/cli/src/arguments/command.ts'
import {
  exitCodesOf,
  type OptionSpec,
  type Syntax,
  termOf,
} from '../packages/cli/src/arguments/syntax.ts'
import { quorate } from '../packages/cli/src/commands.ts'
import { securityGroup, securityOptions } from '../packages/cli/src/connection/connection-flags.ts'
import { exitCodesWith } from '../packages/cli/src/scripting/script-error.ts'
import type { GeneratedRegion } from './generated-region.ts'
import { readText } from './repository.ts'

const page = 'docs/reference/command-line.md'

interface Option {
  readonly term: string
  /** The option's list item. Two options are the same if their items are. */
  readonly item: string
}

/** The introduction of the page explains these. */
const plainExit = /^(?:success|(?:it|the \w+) failed|a(?:nother)? failure|invalid arguments)$/
const plainJson = /^- `--json`: Print (?:one JSON object|JSON, one object per line)$/
const plainTimeout = '; a bare number means milliseconds'
const scriptExits = exitCodesWith(101, 103, 110, 111, 121, 122, 124, 125, 126, 127)

function subcommandsOf({ syntax }: Command) {
  const entries = 'commands' in syntax ? Object.entries(syntax.commands) : []
  return Promise.all(
    entries.map(async ([name, entry]) => {
      const { run } = await entry.load()
      return { ...entry, name, syntaxes: await syntaxesOf(run) }
    }),
  )
}

async function syntaxesOf(command: Command): Promise<readonly Syntax<unknown>[]> {
  if (!('commands' in command.syntax)) return [command.syntax]
  return (await subcommandsOf(command)).flatMap(({ syntaxes }) => syntaxes)
}

const commands = await subcommandsOf(quorate)
export const allSyntaxes: readonly Syntax<unknown>[] = commands.flatMap(({ syntaxes }) => syntaxes)

/** `--server` and `--timeout`, as most commands declare them for each port. */
const addressOptions = { client: addressOptionsOf('get'), admin: addressOptionsOf('backup') }

function addressOptionsOf(command: string): readonly string[] {
  return ownOptions(allSyntaxes.find(({ name }) => name === command)!)
    .filter(({ term }) => /^--(?:server|timeout) /.test(term))
    .map(({ item }) => item)
}

function render({ name, syntaxes }: (typeof commands)[number]): string {
  return syntaxes
    .map((one) => (one.name === name ? '' : `### quorate ${one.name}\n\n`) + renderSyntax(one))
    .join('\n\n')
}

function renderSyntax(syntax: Syntax<unknown>): string {
  const options = ownOptions(syntax)
  const port = options.some(({ item }) => item === addressOptions.admin[0]) ? 'admin' : 'client'
  const connects = Object.values(syntax.options).some(({ group }) => group === securityGroup)
  const listed = options.filter(
    ({ item }) => !plainJson.test(item) && !(connects && addressOptions[port].includes(item)),
  )
  const placeholders = [
    listed.length > 0 && '[options]',
    options.some(({ item }) => plainJson.test(item)) && '[--json]',
    connects && `[${port.toUpperCase()}]`,
  ].filter(Boolean)
  const usage = syntax.usage.map((line) => line.replace('[options]', placeholders.join(' ')))
  return [
    fenced(usage.map((line) => `quorate ${syntax.name} ${line}`).join('\n')),
    ...syntax.description.split('\n\n').map(paragraph),
    optionList(listed, syntax),
    exitCodeLine(syntax),
  ]
    .filter(Boolean)
    .join('\n\n')
}

function ownOptions({ options }: Syntax<unknown>): readonly Option[] {
  return Object.entries(options)
    .filter(([, { isHidden, group }]) => isHidden !== true && group !== securityGroup)
    .map(optionOf)
}

function optionOf([name, option]: readonly [string, OptionSpec]): Option {
  const term = termOf(name, option)
  const { choices = [] } = option
  const help = name === 'timeout' ? option.help.replace(plainTimeout, '') : option.help
  const values = choices.every((choice) => help.includes(choice)) ? '' : `: ${choices.join(', ')}`
  const fallback = option.default === undefined ? '' : ` (default \`${option.default}\`)`
  return { term, item: `- \`${term}\`: ${sentence(help)}${values}${fallback}` }
}

/** The first command that has an option describes it, and the others link to that command. */
function optionList(options: readonly Option[], syntax: Syntax<unknown>): string {
  const owners = options.map(({ item }) =>
    allSyntaxes.find((one) => ownOptions(one).some((it) => it.item === item))!,
  )
  return [...new Set([syntax, ...owners])]
    .flatMap((owner) => {
      const owned = options.filter((_, at) => owners[at] === owner)
      if (owner === syntax) return owned.map(({ item }) => item)
      return [`- ${owned.map(({ term }) => `\`${term}\``).join(', ')}: As for ${link(owner.name)}`]
    })
    .join('\n')
}

/** Empty if the command only succeeds or fails. */
function exitCodeLine(syntax: Syntax<unknown>): string {
  const codes = exitCodesOf(syntax)
    .filter(([, meaning]) => !plainExit.test(meaning))
    .map(([code, meaning]) =>
      scriptExits[Number(code)] === meaning ? code : `${code} (${marked(meaning)})`,
    )
  return codes.every((code) => code.startsWith('0'))
    ? ''
    : `[Exit codes](#exit-codes): ${codes.join(', ')}.`
}

function link(command: string): string {
  return `[\`${command}\`](#quorate-${slug(command)})`
}

function fenced(text: string): string {
  return ['```text', text, '```'].join('\n')
}

/** A paragraph with indented lines is a list that keeps its layout. */
function paragraph(text: string): string {
  return /^ {2}/m.test(text) ? fenced(text) : marked(text.replaceAll('\n', ' '))
}

/** A list of values, such as "zab, raft or paxos", keeps its case. */
function sentence(text: string): string {
  const isList = /^(?:zab|memory|rocksdb|read, |trace|load:|watch:|pauses:|probe:)/.test(text)
  return marked(isList ? text : text.replace(/^./, (first) => first.toUpperCase()))
}

/** Sets quoted commands, options, variables, keys and URLs as code. */
function marked(text: string): string {
  return text.replaceAll(
    /"(quorate [^"]*)"|'(\/[^']*)'|(?<![\w-])(--?[a-z][a-z-]*|QUORATE_\w+|quorate\.[\w.=]*\w|http:\S*\w)/g,
    (_, command?: string, path?: string, word?: string) => `\`${command ?? path ?? word}\``,
  )
}

const hasRegion = ({ name }: { readonly name: string }): boolean =>
  readText(page).includes(`<!-- generated: quorate ${name} -->`)

function renderIndex(): string {
  return [...new Set(commands.map(({ group }) => group))]
    .map((group) => {
      const links = commands.filter((one) => one.group === group).map(({ name }) => link(name))
      return `- **${group}:** ${links.join(', ')}`
    })
    .join('\n')
}

function renderExitCodes(): string {
  return Object.entries(scriptExits)
    .filter(([, meaning]) => !plainExit.test(meaning))
    .map(([code, meaning]) => `- ${code}: ${sentence(meaning)}`)
    .join('\n')
}

function renderConnectionOptions(): string {
  return [
    '`[CLIENT]` stands for these options, unless the command describes its own:',
    addressOptions.client.join('\n'),
    '`[ADMIN]` marks a command that uses the [admin server](#finding-the-admin-server):',
    addressOptions.admin.join('\n'),
    'Both include the options for login and TLS:',
    Object.entries<OptionSpec>(securityOptions())
      .map((entry) => optionOf(entry).item.replace('`:', `\`, \`${entry[1].variable}\`:`))
      .join('\n'),
  ].join('\n\n')
}

export const commandLineRegions: readonly GeneratedRegion[] = [
  { page, name: 'commands', render: renderIndex },
  { page, name: 'exit codes', render: renderExitCodes },
  { page, name: 'connection options', render: renderConnectionOptions },
  ...commands
    .filter(hasRegion)
    .map((one) => ({ page, name: `quorate ${one.name}`, render: () => render(one) })),
  {
    page,
    name: 'other commands',
    render: () =>
      commands
        .filter((command) => !hasRegion(command))
        .map((command) => `## quorate ${command.name}\n\n${render(command)}`)
        .join('\n\n'),
  },
]
