/** `quorate partitions`: finds the subcommand. */
import { runList } from './list.ts'
import { runMerge } from './merge.ts'
import { runMove } from './move.ts'
import { StandardOutput, type TextOutput } from '../terminal/text-output.ts'

interface Subcommand {
  readonly summary: string
  /** @returns the exit code */
  run(args: readonly string[], output: TextOutput): Promise<number>
}

const subcommands = new Map<string, Subcommand>([
  ['list', { summary: 'show the groups, their servers and load, and the units', run: runList }],
  ['move', { summary: 'move a unit to another group while it is in use', run: runMove }],
  [
    'merge',
    { summary: 'stop all writes and save the tree, to return to one group', run: runMerge },
  ],
])

const usage = `usage: quorate partitions SUBCOMMAND [options]

Inspects and changes an ensemble that has quorate.partitions set.

subcommands
${[...subcommands].map(([name, { summary }]) => `  ${name.padEnd(8)}${summary}`).join('\n')}

Run "quorate partitions SUBCOMMAND --help" for the options of a subcommand.
`

/** @returns the exit code */
export async function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  const [name = '', ...rest] = args
  const subcommand = subcommands.get(name)
  if (subcommand !== undefined) return subcommand.run(rest, output)
  if (name === '--help' || name === '-h') {
    process.stdout.write(usage)
    return 0
  }
  const found =
    name === '' ? 'No subcommand was given.' : `Unknown subcommand ${JSON.stringify(name)}.`
  output.notice(`quorate partitions: ${found} Use one of ${[...subcommands.keys()].join(', ')}.`)
  return 2
}
