/** `quorate drain`: prepares a server for a stop, or returns it to service. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Drain } from '@quorate/admin/v1/contract/maintenance'
import { counted } from '@quorate/protocol/platform/message-parts'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { shellWord } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import type { AdminServer } from '../connection/admin-request.ts'
import { adminOptions, type AdminTarget, adminTargetOf } from '../connection/admin-target.ts'
import type { Messages } from '../terminal/messages.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { beginDrain, drainOf, reachMember, undoDrain } from './drained-member.ts'
import { hostOf } from './member-addresses.ts'

const pollMs = 100

interface DrainArguments {
  readonly isForced: boolean
  readonly isUndo: boolean
  readonly serverId: number | undefined
  readonly target: AdminTarget
  /** The command that ends the drain, without `--id`. */
  readonly undoCommand: string
}

const syntax = defineSyntax({
  name: 'drain',
  usage: ['[--force] [options]', '--undo [options]'],
  description: `Prepares one server for a stop, and waits until it is drained. The server transfers any
leadership that it has, fails its readiness probe and moves its clients to other servers.
It remains a member and keeps voting. The drain lasts until --undo or a restart. The
command needs an administrator's credentials.`,
  options: {
    force: {
      help: 'drain even if stopping the server would lose a quorum, or it is a leader that no other server can replace',
    },
    undo: { help: 'end the drain, so that the server accepts clients' },
    id: {
      value: 'N',
      read: whole({ min: 0, max: Number.MAX_SAFE_INTEGER }),
      help: 'the server to drain, if --server lists several or is a load balancer',
    },
    ...adminOptions,
  },
  examples: [
    '--server zk2:2181 --digest-user admin',
    '--undo --id 2 --server zk1,zk2,zk3 --digest-user admin',
  ],
  exitCodes: {
    0: 'success',
    1: 'a failure',
    3: 'stopping the server would lose a quorum, so it was not drained',
  },
  parse(values, _, { given }): DrainArguments {
    const { force, undo, id, server } = values
    if (force && undo) throw new Error('--force cannot be combined with --undo')
    const target = adminTargetOf(values, given)
    if (target.addresses.length > 1 && id === undefined)
      throw new Error('Several servers are listed. Name one with --server, or choose one with --id')
    const undoCommand = `quorate drain --undo${server === undefined ? '' : ` --server ${shellWord(server)}`}`
    return { isForced: force, isUndo: undo, serverId: id, target, undoCommand }
  },
})

export const run: Command = defineCommand(syntax, work, ({ code }) =>
  code === 'DRAIN_UNSAFE' ? 3 : undefined,
)

async function work(
  { isForced, isUndo, serverId, target, undoCommand }: DrainArguments,
  messages: Messages,
): Promise<void> {
  const server = await reachMember(target, { serverId, isUndo }, messages)
  if (isUndo) {
    const drain = await undoDrain(server)
    return messages.say(`${nameOf(drain, server, target)} is no longer draining.`)
  }
  const deadlineMs = performance.now() + target.timeoutMs
  let drain = await beginDrain(server, isForced)
  const name = nameOf(drain, server, target)
  const undo = `${undoCommand} --id ${drain.serverId}`
  if (drain.warning !== null) messages.warn(drain.warning)
  if (drain.state === 'draining')
    messages.say(`${name} is draining. It has ${counted(drain.clientCount, 'client')}.`)
  while (drain.state === 'draining' && performance.now() < deadlineMs) {
    await delay(pollMs)
    drain = await drainOf(server).catch((error: Error) => {
      error.message = `${name} has begun to drain, but its progress is unknown. ${error.message}`
      throw error
    })
  }
  if (drain.state === 'active')
    throw new DataToolError(
      'DRAIN_CANCELLED',
      `${name} is no longer draining: the drain was undone, or the server has restarted.`,
    )
  const stillLeads = drain.ledGroups.length > 0
  if (drain.state === 'draining' || (stillLeads && !isForced)) {
    const advice = `Run the command again with --id ${drain.serverId} to keep waiting, or end the drain with "${undo}".`
    throw new DataToolError(
      'DRAIN_INCOMPLETE',
      `${name} is not drained yet. ${remainderOf(drain)} ${advice}`,
    )
  }
  if (stillLeads) messages.warn(`No other server has taken over. ${remainderOf(drain)}`)
  messages.say(`${name} is drained. Stop it, or return it to service with "${undo}".`)
}

/** Includes the operator's name for the server, if the ensemble knows it by another. */
function nameOf(
  { serverId, address }: Drain,
  { url }: AdminServer,
  { addresses }: AdminTarget,
): string {
  const typed = addresses.length === 1 ? formatHostPort(addresses[0]!) : url.host
  const isSameHost = address === undefined || hostOf(address) === hostOf(typed)
  const withPort = address?.includes(':') ? address : typed
  const where = isSameHost ? withPort : `${address}, reached as ${typed}`
  return `${serverId === 0 ? 'The server' : `Server ${serverId}`} (${where})`
}

function remainderOf({ clientCount, ledGroups }: Drain): string {
  const dataGroupCount = ledGroups.filter((group) => group !== 0).length
  const led = [
    ...(ledGroups.includes(0) ? ['the ensemble'] : []),
    ...(dataGroupCount > 0 ? [counted(dataGroupCount, 'data group')] : []),
  ]
  return `It has ${counted(clientCount, 'client')}${led.length === 0 ? '' : `, and leads ${led.join(' and ')}`}.`
}
