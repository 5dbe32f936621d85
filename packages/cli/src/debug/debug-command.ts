/** `quorate debug`: one archive for a bug report. */
import { gzipSync } from 'node:zlib'
import { reasonOf } from '@quorate/data-tools/reporting'
import { printableText } from '@quorate/log/tools/printable-text'
import { buildVersion } from '@quorate/server/monitoring/server-version'
import { packTar } from 'modern-tar'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { PrivateFile } from '../backup/private-file.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { statusSyntax } from '../status/status-arguments.ts'
import { statusJson, statusLines } from '../status/status-report.ts'
import { isOutputClosed, unlessClosed, writeOutput } from '../terminal/text-output.ts'
import { collect, type Collection } from './ensemble-files.ts'
import { redactedJson, redactedText } from './redaction.ts'
import { defaultUnit, unitFiles } from './unit-files.ts'

const disclosure = `The archive has no node values, passwords, keys or session IDs, and of the logs only
a local unit's last warnings. It does have host names, addresses, account and
certificate names, file paths and some node paths. Read it before you share it.`

const { json: _, ...statusOptions } = statusSyntax.options

const syntax = defineSyntax({
  name: 'debug',
  usage: ['[HOSTS] [options]'],
  description: `Writes a .tar.gz archive for a bug report, with the status, redacted configuration,
metrics, recent events and versions of every member. It finds the members and logs
in as "quorate status" does, needs no quorum, and lists what it could not get.

If this machine's systemd unit is not active, or no server answers, it adds the unit's
state, its last warnings and the result of "quorate server --check-unit". Use sudo for that.

${disclosure}`,
  operandsMax: Infinity,
  options: {
    output: {
      value: 'FILE',
      help: 'the archive, which must not exist, or - for standard output (default: quorate-debug-TIME.tar.gz)',
    },
    unit: {
      value: 'NAME',
      help: `the server's systemd unit on this machine, to add even if it is active (default: ${defaultUnit})`,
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
    4: 'no server answered, but the archive was written',
  },
  parse({ output, unit, ...values }, operands, line) {
    if (output === '' || operands.some((it) => /\.t?gz$/.test(it)))
      throw new Error('Name the archive with --output FILE.')
    if (output === '-' && process.stdout.isTTY)
      throw new Error(
        'The archive is binary, and standard output is a terminal. Redirect it, and omit -t from "docker exec" or "kubectl exec".',
      )
    if (unit !== undefined && !/^[\w:.@\\-]+$/.test(unit))
      throw new Error(`--unit ${JSON.stringify(unit)} is not the name of a systemd unit.`)
    return { ...statusSyntax.parse(values as never, operands, line), output, unit }
  },
})

export const run: Command = defineCommand(syntax, async (options, { say, warn }, output) => {
  const security = await loadConnectionSecurity(options.connection, process.env, warn)
  const time = new Date()
  const root = `quorate-debug-${time.toISOString().replaceAll(/[-:.]/g, '')}`
  const path = options.output ?? `${root}.tar.gz`
  const file = path === '-' ? undefined : PrivateFile.beside(path)
  try {
    const { unit, timeoutMs } = options
    const collection = await collect(options, { ...security, timeoutMs })
    const { status } = collection
    const hasAnyAnswered = status.health !== 'unreachable'
    const filesByMember = new Map(collection.filesByMember)
    const local = unitFiles({ unit, hasAnyAnswered, timeoutMs })
    if (local !== undefined) filesByMember.set(`local unit ${unit ?? defaultUnit}`, local)
    const summary = [
      ...statusLines(status),
      '',
      ...missingLines(filesByMember),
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
    const archive = await archiveOf(textByPath, time)
    if (file === undefined) {
      pipeArchive(archive)
      for (const line of summary) unlessClosed(() => output.notice(printableText(line)))
      warn(`Wrote the archive to standard output, with ${textByPath.size} files.`)
    } else {
      file.write(archive)
      file.publish(path)
      for (const line of [...summary, '', `Wrote ${path} with ${textByPath.size} files.`]) say(line)
    }
    return hasAnyAnswered ? 0 : 4
  } finally {
    file?.close()
  }
})

async function archiveOf(textByPath: ReadonlyMap<string, string>, mtime: Date): Promise<Buffer> {
  const entries = [...textByPath].map(([name, body]) => ({
    header: { name, size: Buffer.byteLength(body), mode: 0o600, mtime },
    body,
  }))
  return gzipSync(await packTar(entries))
}

function pipeArchive(archive: Uint8Array): void {
  try {
    writeOutput(archive)
  } catch (error) {
    // With the cause attached, a closed pipe would count as a success.
    throw new DataToolError(
      'OUTPUT_UNWRITABLE',
      `The archive on standard output is incomplete: ${reasonOf(error)}.`,
      isOutputClosed(error) ? undefined : error,
    )
  }
}

function missingLines(filesByMember: Collection['filesByMember']): readonly string[] {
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
