/** `quorate reload`: makes running servers read their configuration again. */
import type { Reload } from '@quorate/admin/v1/contract/maintenance'
import { serverLabel } from '@quorate/consensus/quorum/server-label'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import {
  adminOptions,
  type AdminTarget,
  adminTargetOf,
  adminServerOf,
} from '../connection/admin-target.ts'
import { reloadProcess } from '../server/local-reload.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines, type TextOutput } from '../terminal/text-output.ts'
import { askForMaintenance } from './maintenance-request.ts'

interface ReloadArguments {
  readonly isJson: boolean
  readonly target: AdminTarget | { readonly pid: number; readonly timeoutMs: number }
}

type Member = Reload['servers'][number]
type ServerOutcome = Member | (Omit<Member, 'id'> & { readonly pid: number })

const syntax = defineSyntax({
  name: 'reload',
  usage: ['[options]', '--pid PID [--json]'],
  description: `Makes every member read its configuration again, and lists what each has applied
and what needs a restart. A server with an invalid file changes nothing. The
command needs an administrator's credentials, and works through any member.`,
  options: {
    pid: {
      value: 'PID',
      read: whole({ min: 1, max: 0x7fff_ffff }),
      help: 'reload only this local server process, without credentials (Linux)',
    },
    json: { help: 'print the result as JSON' },
    ...adminOptions,
  },
  examples: ['--server zk1,zk2,zk3 --digest-user admin'],
  exitCodes: {
    0: 'every server has reloaded, even if keys need a restart',
    1: 'a failure on any server',
  },
  parse(values, _, { given }): ReloadArguments {
    const { pid, json: isJson, timeout: timeoutMs } = values
    if (pid === undefined) return { isJson, target: adminTargetOf(values, given) }
    if (given.has('server')) throw new Error('--pid cannot be combined with --server')
    if (process.platform !== 'linux') throw new Error('--pid works only on Linux. Use --server')
    return { isJson, target: { pid, timeoutMs } }
  },
})

export const run: Command = defineCommand(syntax, work)

async function work(
  { target, isJson }: ReloadArguments,
  messages: Messages,
  output: TextOutput,
): Promise<number> {
  const servers = await reload(target, messages)
  if (isJson) printLines(output, [JSON.stringify({ servers })])
  else for (const server of servers) report(server, messages)
  return servers.some(({ error }) => error !== null) ? 1 : 0
}

async function reload(
  target: ReloadArguments['target'],
  messages: Messages,
): Promise<readonly ServerOutcome[]> {
  if ('pid' in target)
    return [{ pid: target.pid, ...(await reloadProcess(target.pid, target.timeoutMs)) }]
  const server = await adminServerOf(target, messages)
  return (await askForMaintenance(server, 'POST /v1/reload')).servers
}

function report(server: ServerOutcome, { say, warn }: Messages): void {
  const { applied, needsRestart, warnings, error } = server
  const name = nameOf(server)
  if (error !== null) return warn(`${name} has not reloaded. ${error.message} (${error.code})`)
  say(
    `${name} has reloaded${applied.length + needsRestart.length > 0 ? ':' : ', with no changes.'}`,
  )
  for (const [label, changes] of Object.entries({ applied, 'needs a restart': needsRestart }))
    for (const { key, from, to } of changes)
      say(`  ${label.padEnd(15)}  ${key}: ${from ?? '(not set)'} -> ${to ?? '(not set)'}`)
  for (const warning of warnings) warn(`${name}: ${warning}`)
}

function nameOf(server: ServerOutcome): string {
  if ('pid' in server) return `Process ${server.pid}`
  return server.id === 0 ? 'The server' : `Server ${serverLabel(server.id, server.address)}`
}
