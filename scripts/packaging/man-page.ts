/** Prints quorate(1), from the declarations of the commands. It imports their build, because Node 22 cannot parse their source. */
import {
  exitCodesOf,
  type OptionSpec,
  type Syntax,
  termOf,
} from '../../packages/cli/dist/arguments/syntax.js'
import { quorate } from '../../packages/cli/dist/commands.js'
import {
  securityGroup,
  securityOptions,
} from '../../packages/cli/dist/connection/connection-flags.js'
import { manifestOf } from '../repository.ts'

/** roff would turn these into typographic characters, which a shell does not accept. */
const escapeByCharacter: Readonly<Record<string, string>> = {
  '\\': '\\e',
  '-': '\\-',
  "'": '\\(aq',
  '`': '\\(ga',
  '~': '\\(ti',
  '^': '\\(ha',
}

const escaped = (text: string): string =>
  text.replaceAll(/./g, (it) => escapeByCharacter[it] ?? it).replaceAll(/^\./gm, '\\&.')
const literal = (text: string): string => `.nf\n${escaped(text)}\n.fi`
const paragraph = (text: string): string =>
  `.PP\n${(/^ {2}/m.test(text) ? literal : escaped)(text)}`
const item = (term: string, text: string): string =>
  `.TP\n\\fB${escaped(term)}\\fR\n${escaped(text)}`

function optionItem([name, option]: readonly [string, OptionSpec]): string {
  const notes = Object.entries({
    values: option.choices?.join(', '),
    default: option.default,
    variable: option.variable,
  }).map(([label, value]) => (value ? ` (${label}: ${value})` : ''))
  return item(termOf(name, option), option.help + notes.join(''))
}

function commandSection(syntax: Syntax<unknown>): readonly string[] {
  const calls = (lines: readonly string[]) =>
    literal(lines.map((it) => `quorate ${syntax.name} ${it}`.trim()).join('\n'))
  const options = Object.entries(syntax.options).filter(([, it]) => it.isHidden !== true)
  const own = options.filter(([, it]) => it.group !== securityGroup)
  const exits = exitCodesOf(syntax).map(([code, meaning]) => `${code} (${meaning})`)
  return [
    `.SS quorate ${escaped(syntax.name)}\n${calls(syntax.usage)}`,
    ...syntax.description.split('\n\n').map(paragraph),
    ...own.map(optionItem),
    ...(own.length < options.length ? [paragraph('See also LOGIN AND TLS OPTIONS.')] : []),
    paragraph(`Exit status: ${exits.join(', ')}.`),
    `.PP\nExamples:\n${calls(syntax.examples)}`,
  ]
}

async function sectionsOf({ syntax }: typeof quorate): Promise<string> {
  if (!('commands' in syntax)) return commandSection(syntax).join('\n')
  const loaded = await Promise.all(Object.values(syntax.commands).map((it) => it.load()))
  return (await Promise.all(loaded.map(({ run }) => sectionsOf(run)))).join('\n')
}

const day = new Date(Number(process.env['SOURCE_DATE_EPOCH']) * 1000).toISOString().slice(0, 10)
const commands = 'commands' in quorate.syntax ? quorate.syntax.commands : {}
const lines = [
  `.TH QUORATE 1 ${day} "Quorate ${manifestOf('cli').version}"\n.nh\n.ad l`,
  '.SH NAME\nquorate \\- ZooKeeper-compatible coordination service',
  '.SH SYNOPSIS\n.B quorate\nCOMMAND [options]',
  `.SH DESCRIPTION\n${escaped(quorate.syntax.description)}`,
  ...Object.entries(commands).map(([name, { summary }]) => item(name, summary)),
  '.SH COMMANDS',
  await sectionsOf(quorate),
  '.SH LOGIN AND TLS OPTIONS',
  ...Object.entries<OptionSpec>(securityOptions()).map(optionItem),
  '.SH FILES',
  item('/etc/quorate/zoo.cfg', 'The configuration of quorate.service. Start from zoo_sample.cfg.'),
  item('/etc/default/quorate', 'Environment variables of the service.'),
  item('/var/lib/quorate', 'The data. Removing the package keeps it.'),
  item('/usr/share/quorate', 'Alert rules for Prometheus, and a dashboard for Grafana.'),
]
console.log(lines.join('\n'))
