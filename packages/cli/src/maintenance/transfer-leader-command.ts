/** `quorate transfer-leader`: makes another voter the leader. */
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
import type { Messages } from '../terminal/messages.ts'
import { askForMaintenance } from './maintenance-request.ts'
import { type AddressById, memberAddresses, memberAt } from './member-addresses.ts'

interface TransferArguments {
  /** An ID, or an address. */
  readonly to: number | string | undefined
  readonly target: AdminTarget
}

const syntax = defineSyntax({
  name: 'transfer-leader',
  usage: ['[--to SERVER] [options]'],
  description: `Makes another voter the leader, and waits until it serves. Clients stay
connected. The command needs an administrator's credentials, and works through
any member.`,
  options: {
    to: {
      value: 'SERVER',
      read: (text: string, flag: string) =>
        /^-?\d*$/.test(text) ? whole({ min: 0, max: Number.MAX_SAFE_INTEGER })(text, flag) : text,
      help: 'the host, HOST:PORT or ID of the new leader, which must be a voter that has caught up (default: the leader chooses one)',
    },
    ...adminOptions,
  },
  examples: ['--to zk2 --server zk1,zk2,zk3 --digest-user admin'],
  exitCodes: {
    0: 'the new leader is serving',
    1: 'a failure',
    3: 'the transfer was refused, and the leader is unchanged',
  },
  parse: (values, _, { given }): TransferArguments => ({
    to: values.to,
    target: adminTargetOf(values, given),
  }),
})

export const run: Command = defineCommand(syntax, work, ({ code }) =>
  code === 'TRANSFER_REFUSED' || code === 'TRANSFER_UNSUPPORTED' ? 3 : undefined,
)

async function work({ to, target }: TransferArguments, messages: Messages): Promise<void> {
  const server = await adminServerOf(target, messages)
  const addressById = await memberAddresses(server).catch((error: unknown): AddressById => {
    if (typeof to === 'string') throw error
    // The addresses would only have been shown.
    return new Map()
  })
  const label = (id: number): string => serverLabel(id, addressById.get(id))
  const body = { to: typeof to === 'string' ? memberAt(to, addressById) : to }
  const done = await askForMaintenance(server, 'POST /v1/leader/transfer', { body })
  messages.say(
    done.from === done.to
      ? `Server ${label(done.to)} is already the leader.`
      : `Server ${label(done.to)} is the leader. It took over from server ${label(done.from)} in ${Math.round(done.durationMs)} ms.`,
  )
}
