/** Checks whether a server that is assumed lost is still running. If it is, the survivors must not continue without it. */
import { connect } from 'node:net'
import type { Member } from '@quorate/server'
import { RecoverError } from './recover-error.ts'

const answerWithinMs = 1_000

/** @throws RecoverError RECOVER_LOST_SERVER_ANSWERS */
export async function checkLost(lost: readonly Member[]): Promise<void> {
  const places = lost.flatMap(({ id, quorumAddresses, electionAddresses, clientAddress }) =>
    [...electionAddresses, ...quorumAddresses, ...(clientAddress ? [clientAddress] : [])].map(
      (address) => ({ id, ...address }),
    ),
  )
  const answers = await Promise.all(places.map(({ host, port }) => acceptsConnection(host, port)))
  const found = places.find((_, index) => answers[index])
  if (found === undefined) return
  throw new RecoverError(
    'RECOVER_LOST_SERVER_ANSWERS',
    `Server ${found.id} is assumed lost, but ${found.host}:${found.port} accepts connections. Stop it, and list it as a survivor if its data is intact.`,
  )
}

/** Whether the address accepts a connection. */
export function acceptsConnection(host: string, port: number): Promise<boolean> {
  // A server line may omit the client host. Connecting to the wildcard address would reach this machine, not the lost server.
  if (host === '0.0.0.0' || host === '::') return Promise.resolve(false)
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: answerWithinMs })
    const end = (isThere: boolean) => () => {
      socket.destroy()
      resolve(isThere)
    }
    socket.on('connect', end(true)).on('error', end(false)).on('timeout', end(false))
  })
}
