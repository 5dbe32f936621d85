/** A ZooKeeper client that reaches this server from inside the process, as one HTTP user. */
import type { Transport } from '@quorate/client'
import { realTimeWorld } from '@quorate/client/node/node-world'
import { ZooKeeper } from '@quorate/client/core'
import type { PresentedCredentials } from '../../access/credentials.ts'
import type { AdminContext } from '../../admin-context.ts'

export type UserClient = ZooKeeper<'bytes'>

const deadlineMs = 10_000

/** The client connects on its first call. The caller adds the user's password. */
export function userClient(
  { address, certificateName }: PresentedCredentials,
  context: AdminContext,
  { isAgent = false } = {},
): UserClient {
  const transport: Transport = {
    dial(_server, listener) {
      const parts = context.parts()
      if (parts !== undefined)
        return parts.core.clientPort.openConnection({ address, certificateName, isAgent }, listener)
      const refusal = setImmediate(() => listener.closed(new Error('the server is starting')))
      return { send() {}, close: () => clearImmediate(refusal) }
    },
  }
  const { clock, random } = realTimeWorld
  return new ZooKeeper(
    'in-process',
    {
      name: 'admin server',
      codec: 'bytes',
      readOnly: true,
      onExpired: 'end',
      deadlineMs,
      requestBytesMax: context.config.juteMaxBuffer,
    },
    { transport, clock, random },
  )
}
