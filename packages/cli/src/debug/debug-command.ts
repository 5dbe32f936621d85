/** `quorate debug`: one archive for a bug report. */
import { gzipSync } from 'node:zlib'
import { printableText } from '@quorate/log'
import { buildVersion } from '@quorate/server/internal'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { PrivateFile } from '../backup/private-file.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { statusSyntax } from '../status/status-arguments.ts'
import { statusJson, statusLines } from '../status/status-report.ts'
import { collect, type Collection } from './ensemble-files.ts'
import { redactedJson, redactedText } from './redaction.ts'
import { tar } from './tar.ts'

const disclosure = `The archive has no node values, passwords, keys or session IDs, and no server logs.
It does have host names, addresses, account and certificate names, file paths and
some node paths. Read it before you share it.`

const { json: _, ...statusOptions } = statusSyntax.options

const syntax = defineSyntax({
  name: 'debug',
  usage: ['[HOSTS] [options]'],
  description: `Writes a .tar.gz archive for a bug report, with the status, redacted configuration,
metrics, recent events and versions of every member. It finds the members and logs
in as "quorate status" does, needs no quorum, and lists what it could not get.

${disclosure}`,
  operandsMax: Infinity,
  options: {
    output: {
      value: 'FILE',
      help: 'the archive, which must not exist (default: quorate-debug-TIME.tar.gz)',
    },
    ...statusOptions,
    timeout: {
      ...statusOptions['timeout']!,
      default: '10s',
      help: 'how long to wait for each answer, or three times as long for the admin server; a bare number means milliseconds',
    },
  },
  examples: ['--server zk1', '--server zk1,zk2,zk3 --digest-user admin --output report.tar.gz'],
  exitCodes: {
    0: 'the archive was written, even if parts are missing',
    1: 'it failed',
    4: 'no server answered',
  },
  parse({ output, ...values }, operands, line) {
    if (output === '' || output === '-' || operands.some((it) => /\.t?gz$/.test(it)))
      throw new Error('Name the archive with --output FILE.')
    return { ...statusSyntax.parse(values as never, operands, line), output }
  },
})

export const run: Command = defineCommand(syntax, async (options, { say, warn }) => {
  const security = await loadConnectionSecurity(options.connection, process.env, warn)
  const time = new Date()
  const root = `quorate-debug-${time.toISOString().replaceAll(/[-:.]/g, '')}`
  const path = options.output ?? `${root}.tar.gz`
  const file = PrivateFile.beside(path)
  try {
    const collection = await collect(options, { ...security, timeoutMs: options.timeoutMs })
    const { status, filesByMember } = collection
    const summary = [
      ...statusLines(status),
      '',
      ...missingLines(collection),
      ...disclosure.split('\n'),
    ].map(redactedText)
    const origin = `Written at ${time.toISOString()} by quorate ${buildVersion}, Node ${process.version}, ${process.platform} ${process.arch}.`
    const textByPath = new Map([
      [`${root}/summary.txt`, [origin, '', ...summary, ''].join('\n')],
      [`${root}/status.json`, redactedJson(JSON.parse(statusJson(status)))],
    ])
    for (const [member, files] of filesByMember) {
      const folder = member.replaceAll(/[^\w.-]/g, '_').replace(/^(.{100}).+(.{6})$/, '$1$2')
      for (const [name, { text }] of files)
        if (text !== undefined) textByPath.set(`${root}/${folder}/${name}`, text)
    }
    file.write(gzipSync(tar(textByPath, time)))
    file.publish(path)
    for (const line of [...summary, '', `Wrote ${path} with ${textByPath.size} files.`]) say(line)
    return status.health === 'unreachable' ? 4 : 0
  } finally {
    file.close()
  }
})

function missingLines({ filesByMember }: Collection): readonly string[] {
  return [...filesByMember].flatMap(([member, files]) => {
    const missing = [...files.keys()].filter((name) => files.get(name)!.text === undefined)
    const namesByProblem = Map.groupBy(missing, (name) => files.get(name)!.problem)
    const lines = Array.from(
      namesByProblem,
      ([problem, names]) => `  ${names.join(', ')}: ${problem}`,
    )
    return lines.length === 0
      ? []
      : [`Missing from ${member}:`, ...lines, ''].map((it) => printableText(it))
  })
}
