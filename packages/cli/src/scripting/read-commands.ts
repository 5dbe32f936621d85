/** `quorate get`, `ls` and `stat`. Each run has a new session, so only a linearizable read is sure to see the previous run's write. */
import { isatty } from 'node:tty'
import { ZooKeeperError } from '@quorate/client'
import { dataFields, statFields } from '@quorate/client/node/json-fields'
import { printableJson } from '@quorate/log/tools/printable-text'
import type { Command } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { sortedChildren } from '../shell/commands/reading.ts'
import { statLines } from '../shell/stat-text.ts'
import { writeOutput } from '../terminal/text-output.ts'
import { pathText, terminalText } from './node-text.ts'
import {
  defineScript,
  inSession,
  scriptArgumentsOf,
  scriptOptions,
  withoutDeadline,
} from './script-command.ts'
import { exitCodesWith } from './script-error.ts'

const linearizable = { read: 'linearizable' } as const

export const get: Command = defineScript(
  defineSyntax({
    name: 'get',
    usage: ['PATH [options]'],
    description: `Prints the value of a node. A pipe or a file receives exactly its bytes. On a
terminal, control characters are escaped and binary data is shown as a hex dump.
With --json, it prints the Stat and either "value" or "valueBase64".`,
    operandsMax: 1,
    options: scriptOptions,
    examples: ['/app/config > config.yaml', '/app/config --json'],
    exitCodes: exitCodesWith(101),
    parse: (values, operands, { given }) => scriptArgumentsOf(values, operands, given),
  }),
  async (options, messages, output) => {
    const { path } = options
    const read = await inSession(options, messages, (zk) => zk.getWithStat(path, linearizable))
    const value = read.value ?? new Uint8Array(0)
    if (options.isJson)
      output.line(
        printableJson({ path, ...dataFields(read.value, 'value'), ...statFields(read.stat) }),
      )
    else if (isatty(1)) output.line(terminalText(value))
    else writeOutput(value)
  },
)

export const ls: Command = defineScript(
  defineSyntax({
    name: 'ls',
    usage: ['PATH [options]'],
    description: `Prints the names of a node's children, sorted, one per line. A long or recursive
listing takes several requests, so it is not a consistent view of a subtree that
is changing.`,
    operandsMax: 1,
    options: {
      recursive: { short: 'r', help: 'print the full paths of all descendants' },
      ...scriptOptions,
    },
    // zkCli and ls(1) spell the option -R.
    normalize: (args) => args.map((arg) => (arg === '-R' ? '-r' : arg)),
    examples: ['/app', '/app --recursive --json'],
    exitCodes: exitCodesWith(101),
    parse: (values, operands, { given }) => ({
      ...scriptArgumentsOf(values, operands, given),
      isRecursive: values.recursive,
    }),
  }),
  async (options, messages, output) => {
    const { path, isRecursive } = options
    const names = await inSession(options, messages, async (zk) => {
      await zk.sync(path)
      if (!isRecursive) return (await sortedChildren(zk, path, false)).children
      return (await withoutDeadline(zk).subtree(path)).slice(1).toSorted()
    })
    if (options.isJson)
      output.line(printableJson({ path, [isRecursive ? 'descendants' : 'children']: names }))
    else for (const name of names) output.line(pathText(name))
  },
)

export const stat: Command = defineScript(
  defineSyntax({
    name: 'stat',
    usage: ['PATH [options]'],
    description: `Prints the versions, zxids, times, owner and size of a node. Its exit code tells
whether the node exists.`,
    operandsMax: 1,
    options: scriptOptions,
    examples: ['/app/config', '/app/config --json'],
    exitCodes: exitCodesWith(101),
    parse: (values, operands, { given }) => scriptArgumentsOf(values, operands, given),
  }),
  (options, messages, output) =>
    inSession(options, messages, async (zk) => {
      const { path } = options
      const found = await zk.exists(path, linearizable)
      if (found === null) throw new ZooKeeperError('NoNode', { path })
      if (options.isJson) output.line(printableJson({ path, ...statFields(found) }))
      else for (const line of statLines(found)) output.line(line)
    }),
)
