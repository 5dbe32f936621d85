/** `quorate transfer-leader`: makes another voter the leader. */
import type { Transfer } from '@quorate/admin/contract'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import {
  adminOptions,
  type AdminTarget,
  adminTargetOf,
  requestTo,
} from '../connection/admin-target.ts'
import type { Messages } from '../terminal/messages.ts'
import { askForMaintenance } from './maintenance-request.ts'

interface TransferArguments {
  readonly to: number | undefined
  readonly target: AdminTarget
}

const syntax = defineSyntax({
  name: 'transfer-leader',
  usage: ['[--to ID] [options]'],
  description: `Makes another voter the leader, and waits until it serves. Clients stay
connected. The command needs an administrator's credentials, and works through
any member.`,
  options: {
    to: {
      value: 'ID',
      read: whole({ min: 0, max: Number.MAX_SAFE_INTEGER }),
      help: 'the new leader, which must be a voter that has caught up (default: the leader chooses one)',
    },
    ...adminOptions,
  },
  examples: ['--to 2 --server zk1,zk2,zk3 --digest-user admin'],
  exitCodes: {
    0: 'the server leads',
    1: 'a failure',
    3: 'the transfer was refused, and the leader is unchanged',
  },
  parse: (values, _, { given }): TransferArguments => ({
    to: values.to,
    target: adminTargetOf(values, given, '/v1/leader/transfer'),
  }),
})

export const run: Command = defineCommand(syntax, work, ({ code }) =>
  code === 'TRANSFER_REFUSED' || code === 'TRANSFER_UNSUPPORTED' ? 3 : undefined,
)

async function work({ to, target }: TransferArguments, messages: Messages): Promise<void> {
  const request = await requestTo(target, messages)
  const done = await askForMaintenance<Transfer>(
    { ...request, method: 'POST', body: { to } },
    'durationMs',
  )
  messages.say(
    done.from === done.to
      ? `Server ${done.to} is already the leader.`
      : `Server ${done.to} is the leader. It took over from server ${done.from} in ${Math.round(done.durationMs)} ms.`,
  )
}
