/**
 * The generated parts of docs/reference/command-line.md, from the declarations of the commands. A command that needs no further text
 * has no region of its own, and appears in the region "other commands".
 */
import type { Command } from '../packages/cli/src/arguments/command.ts'
import {
  exitCodesOf,
  type OptionSpecs,
  type Syntax,
  termOf,
} from '../packages/cli/src/arguments/syntax.ts'
import { quorate } from '../packages/cli/src/commands.ts'
import { securityGroup, securityOptions } from '../packages/cli/src/connection/connection-flags.ts'
import type { GeneratedRegion } from './generated-region.ts'
import { readText } from './repository.ts'

const page = 'docs/reference/command-line.md'

function subcommandsOf({ syntax }: Command) {
  const entries = 'commands' in syntax ? Object.entries(syntax.commands) : []
  return Promise.all(
    entries.map(async ([name, entry]) => {
      const { run } = await entry.load()
      return { ...entry, name, text: await render(run) }
    }),
  )
}

async function render(command: Command): Promise<string> {
  const { syntax } = command
  if (!('commands' in syntax)) return renderSyntax(syntax)
  const parts = await subcommandsOf(command)
  return parts.map(({ name, text }) => `### quorate ${syntax.name} ${name}\n\n${text}`).join('\n\n')
}

function renderSyntax(syntax: Syntax<unknown>): string {
  const code = (lines: readonly string[]): string =>
    fenced(lines.map((line) => `quorate ${syntax.name} ${line}`).join('\n'))
  const all = Object.entries(syntax.options).filter(([, { isHidden }]) => isHidden !== true)
  const own = all.filter(([, { group }]) => group !== securityGroup)
  const exitCodes = exitCodesOf(syntax).map(([number, meaning]) => [number, sentence(meaning)])
  return [
    code(syntax.usage),
    ...syntax.description.split('\n\n').map(paragraph),
    code(syntax.examples),
    own.length > 0 && optionTable(Object.fromEntries(own)),
    own.length < all.length && 'The [connection options](#connection-options) apply.',
    table(['Exit code', 'Meaning'], exitCodes),
  ]
    .filter(Boolean)
    .join('\n\n')
}

function fenced(text: string): string {
  return ['```text', text, '```'].join('\n')
}

/** A paragraph with indented lines is a list that keeps its layout. */
function paragraph(text: string): string {
  return /^ {2}/m.test(text) ? fenced(text) : marked(text.replaceAll('\n', ' '))
}

function optionTable(options: OptionSpecs): string {
  const rows = Object.entries(options).map(([name, option]) => [
    `\`${termOf(name, option)}\``,
    sentence(option.help) +
      (option.default === undefined ? '' : ` (default \`${option.default}\`)`),
  ])
  return table(['Option', 'Meaning'], rows)
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [row(head), `|${'---|'.repeat(head.length)}`, ...rows.map(row)].join('\n')
}

function row(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', String.raw`\|`)).join(' | ')} |`
}

/** A list of values, such as "zab, raft or paxos", keeps its case. */
function sentence(text: string): string {
  const isList = /^(?:zab|memory|trace|load:|watch:|pauses:|probe:)/.test(text)
  return marked(isList ? text : text.replace(/^./, (first) => first.toUpperCase()))
}

/** Sets quoted commands, options, variables, keys and URLs as code. */
function marked(text: string): string {
  return text.replaceAll(
    /"(quorate [^"]*)"|'(\/[^']*)'|(?<![\w-])(--?[a-z][a-z-]*|QUORATE_\w+|quorate\.[\w.=]*\w|http:\S*\w)/g,
    (_, command?: string, path?: string, word?: string) => `\`${command ?? path ?? word}\``,
  )
}

const commands = await subcommandsOf(quorate)
const hasRegion = ({ name }: { readonly name: string }): boolean =>
  readText(page).includes(`<!-- generated: quorate ${name} -->`)

function renderIndex(): string {
  const rows = commands.map(({ name, summary, group = '' }, at) => [
    group === commands[at - 1]?.group ? '' : group,
    `[\`${name}\`](#quorate-${name})`,
    sentence(summary),
  ])
  return table(['Task', 'Command', 'Purpose'], rows)
}

function renderConnectionOptions(): string {
  const options: OptionSpecs = securityOptions()
  const rows = Object.entries(options).map(([name, option]) => [
    `\`${termOf(name, option)}\``,
    `\`${option.variable}\``,
    sentence(option.help),
  ])
  return table(['Option', 'Variable', 'Meaning'], rows)
}

export const commandLineRegions: readonly GeneratedRegion[] = [
  { page, name: 'commands', render: renderIndex },
  { page, name: 'connection options', render: renderConnectionOptions },
  ...commands
    .filter(hasRegion)
    .map(({ name, text }) => ({ page, name: `quorate ${name}`, render: () => text })),
  {
    page,
    name: 'other commands',
    render: () =>
      commands
        .filter((command) => !hasRegion(command))
        .map(({ name, text }) => `## quorate ${name}\n\n${text}`)
        .join('\n\n'),
  },
]
