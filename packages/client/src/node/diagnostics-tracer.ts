/**
 * Publishes the client's activity to node:diagnostics_channel.
 *
 * - The channels of `tracingChannel('quorate.client.call')`: `tracing:quorate.client.call:start` and `:end` when a call is made, and
 *   `:asyncStart` and `:asyncEnd` when it settles, preceded by `:error` if it failed. All share one {@link CallMessage}.
 * - `quorate.client.connection`: a TracedConnection for each dial, connection and loss.
 * - `quorate.client.state`: a TracedState for each state of a session.
 */
import { channel, tracingChannel } from 'node:diagnostics_channel'
import type { TracedCall, Tracer } from '../tracer.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'

/** The message on the tracing channel `quorate.client.call`. All events of one call share the same object. */
export interface CallMessage extends TracedCall {
  /** Set if the call failed. */
  error?: ZooKeeperError
  /** `SESSION/XID`. Set when a call that was sent has settled. */
  requestId?: string
}

export const callChannelName = 'quorate.client.call'
export const connectionChannelName = 'quorate.client.connection'
const stateChannelName = 'quorate.client.state'

const { start, end, asyncStart, asyncEnd, error } = tracingChannel<unknown, CallMessage>(
  callChannelName,
)
const connections = channel(connectionChannelName)
const states = channel(stateChannelName)

/**
 * The default tracer on Node.js. It publishes to these channels of `node:diagnostics_channel`:
 *
 * - `quorate.client.call`, a tracing channel: a {@link CallMessage} for each request.
 * - `quorate.client.connection`: a `TracedConnection` for each connection attempt, connection and connection loss.
 * - `quorate.client.state`: a `TracedState` for each change of a session's state.
 */
export const diagnosticsTracer: Tracer = {
  get isActive() {
    return start.hasSubscribers || asyncEnd.hasSubscribers || error.hasSubscribers
  },

  callStarted(call) {
    const message: CallMessage = { ...call }
    // Stores bound to the start channel apply only inside the callback. It is empty, because the reply arrives later.
    start.runStores(message, () => {})
    end.publish(message)
    return (failure, requestId) => {
      if (requestId !== undefined) message.requestId = requestId
      if (failure !== undefined) {
        message.error = failure
        error.publish(message)
      }
      asyncStart.publish(message)
      asyncEnd.publish(message)
    }
  },

  connectionChanged(change) {
    connections.publish(change)
  },

  stateChanged(change) {
    states.publish(change)
  },
}
