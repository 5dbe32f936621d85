/** `quorate partitions move`. */
import { setTimeout as delay } from 'node:timers/promises'
import type { UnitPlace } from '@quorate/partition/admin/admin-messages'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { type Command, defineCommand } from '../arguments/command.ts'
import { durationOr } from '../arguments/duration.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import { warnOfIgnoredChroot } from '../connection/chroot-paths.ts'
import {
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
  withSession,
} from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { ask, groupNumber } from './ask.ts'

const pollMs = 50
/** After this time, the command says once what it is waiting for. */
const silenceMs = 5_000

interface MoveArguments extends SessionArguments {
  readonly unit: string
  readonly to: number
  readonly waitMs: number
  readonly isJson: boolean
}

const syntax = defineSyntax({
  name: 'partitions move',
  usage: ['UNIT GROUP [options]'],
  description: `Moves a unit (a subtree) to another partition group, and waits until the move has
finished. Clients stay connected; their writes to the unit pause briefly. UNIT is the path
of the subtree, without a chroot. Group 0 is the root group. Needs an administrator. With
quorate.partitions.requireAdministrator=false, the ADMIN permission on every ancestor of
the unit, including /, is enough.

The move waits while the new group has fewer working replicas than the old one. The
balancer does not move the unit again for an hour.`,
  operandsMax: 2,
  options: {
    wait: {
      value: 'DURATION',
      read: durationOr(whole()),
      default: '10m',
      help: 'how long to wait for the move, which a timeout does not cancel; a bare number means milliseconds',
    },
    json: { help: 'print one JSON object' },
    ...sessionOptions,
  },
  examples: ['/tenants/acme 2'],
  exitCodes: { 0: 'the unit is in the group', 1: 'it failed' },
  parse(values, [unit, group], { given }): MoveArguments {
    if (group === undefined) throw new Error('Name one unit and one group')
    return {
      ...sessionArgumentsOf(values, given),
      unit: checkedPath('unit', unit),
      to: groupNumber(group, 'group'),
      waitMs: values.wait,
      isJson: values.json,
    }
  },
})

export const run: Command = defineCommand(syntax, work)

function work(options: MoveArguments, messages: Messages, output: TextOutput): Promise<void> {
  const { unit, to, isJson } = options
  warnOfIgnoredChroot(options.servers, messages)
  return withSession(options, messages, async (zk) => {
    const deadlineMs = performance.now() + options.waitMs
    let silentUntilMs = performance.now() + silenceMs
    const pause = async (state: string): Promise<void> => {
      if (performance.now() >= silentUntilMs) {
        silentUntilMs = Infinity
        messages.warn(`Still waiting. ${state}`)
      }
      if (performance.now() < deadlineMs) return delay(pollMs)
      throw new DataToolError(
        'PARTITION_MOVE_TIMEOUT',
        `Gave up after ${options.waitMs} ms. ${state}`,
      )
    }
    let from: number | undefined
    let place = await withRetries(pause, async () => {
      const before = await ask(zk, 'unit', { unit })
      from = before.move?.to === to ? before.move.from : before.group
      return ask(zk, 'move', { unit, to })
    })
    while (place.move?.to === to) {
      await pause('The move continues. Follow it with "quorate partitions list".')
      place = await withRetries(pause, () => ask(zk, 'unit', { unit }))
    }
    if (place.group !== to) {
      const message = `The move was abandoned, and ${unit} is in group ${place.group}. The log of the root group's leader has the reason.`
      throw new DataToolError('PARTITION_MOVE_ABANDONED', message)
    }
    if (isJson) output.line(JSON.stringify({ unit, from, to, restUntilMs: place.restUntilMs }))
    else if (from === to) messages.say(`${unit} is already in group ${to}.`)
    else messages.say(`Moved ${unit} from group ${from} to group ${to}.`)
    output.flush()
  })
}

/** Retries a request during an election or another move of the same subtree, and while the target group lacks replicas. */
async function withRetries(
  pause: (state: string) => Promise<void>,
  request: () => Promise<UnitPlace>,
): Promise<UnitPlace> {
  for (;;) {
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof DataToolError)) throw error
      if (error.code !== 'PARTITION_BUSY' && error.code !== 'PARTITION_UNAVAILABLE') throw error
      await pause(error.message)
    }
  }
}
