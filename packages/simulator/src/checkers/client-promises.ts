import type { Observation } from '../history/observation.ts'
import { usPerMs } from '../world.ts'
import { ClientModel } from './client-model.ts'
import type { Checker } from './checker.ts'

/** The interval between checks for overdue calls and sessions. */
const checkIntervalUs = 500 * usPerMs

/**
 * The client library keeps its guarantees to the caller, judged against the traffic on its socket.
 *
 * 1. Every call returns. If a reply arrives, the call returns its contents in the same simulator event. Otherwise it returns at its
 *    deadline, when the caller aborts it, or when the session is lost. No call is pending at the end.
 * 2. If a write's reply was lost with its connection, the outcome that a server reports counts as the reply. A write reported as never
 *    applied is resent, and nothing else is sent twice. While the session lives, a write is in doubt only after as many "unknown" answers
 *    as there are servers. A write that was sent but not answered has `applied: 'unknown'`. After the session is lost, the client still
 *    queries outcomes for two session timeouts.
 * 3. Every watch event on the wire is delivered once to each listener that waits for it, in the wire order of events and replies.
 * 4. The reported session state is accurate. Connected and disconnected match the wire. Expired is reported promptly when a server says so,
 *    or after 4/3 of the timeout in silence. A client with credentials is connected only after its login, and sends no request before that.
 * 5. The client never dials the same server twice in a row if another is free, and registers all watches first on each new connection.
 */
export class ClientPromises implements Checker {
  readonly name = 'client-promises'
  readonly reads: Checker['reads'] = [
    'clientOpened',
    'clientEnded',
    'dialled',
    'called',
    'returned',
    'changeTold',
    'stateTold',
    'connected',
    'loggedIn',
    'refused',
    'disconnected',
    'invoked',
    'replied',
    'notified',
    'heartbeatReceived',
    'ended',
  ]
  readonly #clients = new Map<string, ClientModel>()
  #checkAtUs = 0

  observe(observation: Observation, atUs: number): string | undefined {
    const waiting = this.#waiting(atUs)
    if (waiting !== undefined) return waiting
    if (observation.type === 'ended') return this.#open()
    if (!('client' in observation)) return undefined
    if (observation.type === 'clientOpened') {
      const open = this.#open(observation.client)
      this.#clients.set(observation.client, new ClientModel(observation, atUs))
      return open
    }
    if (observation.type === 'clientEnded') this.#clients.delete(observation.client)
    const client = this.#clients.get(observation.client)
    return client === undefined ? undefined : observeClient(client, observation, atUs)
  }

  /** Finds anything that a client should have reported by now. */
  #waiting(atUs: number): string | undefined {
    const isCheckDue = atUs >= this.#checkAtUs
    if (isCheckDue) this.#checkAtUs = atUs + checkIntervalUs
    for (const client of this.#clients.values()) {
      const problem = client.late(atUs) ?? (isCheckDue ? client.overdue(atUs) : undefined)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #open(name?: string): string | undefined {
    for (const [client, { hasOpenCalls }] of this.#clients)
      if (hasOpenCalls && (name === undefined || name === client))
        return `${client} has calls that never return`
    return undefined
  }
}

function observeClient(
  client: ClientModel,
  observation: Extract<Observation, { readonly client: string }>,
  atUs: number,
): string | undefined {
  switch (observation.type) {
    case 'dialled':
      return client.dialled(observation, atUs)
    case 'called':
      client.called(observation, atUs)
      return undefined
    case 'returned':
      return client.returned(observation, atUs)
    case 'changeTold':
      return client.changeTold(observation)
    case 'stateTold':
      return client.stateTold(observation, atUs)
    case 'invoked':
      return client.invoked(observation)
    default:
      observeWire(client, observation, atUs)
      return undefined
  }
}

function observeWire(
  client: ClientModel,
  observation: Extract<Observation, { readonly client: string }>,
  atUs: number,
): void {
  if (observation.type === 'connected') client.connected(observation, atUs)
  else if (observation.type === 'loggedIn') client.loggedIn(atUs)
  else if (observation.type === 'refused') client.refused(observation, atUs)
  else if (observation.type === 'disconnected') client.disconnected(atUs)
  else if (observation.type === 'replied') client.replied(observation, atUs)
  else if (observation.type === 'notified') client.notified(observation, atUs)
  else if (observation.type === 'heartbeatReceived') client.heartbeatReceived(atUs)
}
