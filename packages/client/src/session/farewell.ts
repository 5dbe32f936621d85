/** How long a client that closes waits for the calls that were made before. */
import { OpCode } from '@quorate/protocol'
import { Call, type CallOptions } from '../calls/call.ts'
import { Deadlines } from '../calls/deadlines.ts'
import type { OpenCalls } from '../calls/open-calls.ts'
import { headerOnly } from '../calls/operations.ts'
import type { SessionState } from './session-state.ts'
import type { Alarm, Clock } from '../world.ts'

export interface FarewellParts {
  readonly clock: Clock
  readonly openCalls: OpenCalls
  readonly timeoutMs: number
  readonly state: SessionState
  /** Returns the function that takes the listener away again. */
  readonly onState: (listener: (state: SessionState) => void) => () => void
}

/** Without a connection a caller who gave no deadline waits for this part of the session timeout. */
const partWithoutConnection = 1 / 3

/**
 * Resolves when no call is open, or at the deadline or the signal. Without a deadline: after the session timeout, and after a third of it
 * where no server is connected.
 */
export function callsFinished(parts: FarewellParts, options: CallOptions): Promise<void> {
  const { clock, openCalls, timeoutMs, state, onState } = parts
  if (options.deadlineMs === 0) return Promise.resolve()
  return new Promise<void>((resolve) => {
    const call = new Call(
      headerOnly('close', OpCode.closeSession),
      () => resolve(),
      () => resolve(),
    )
    call.limit(new Deadlines(clock), { ...options, deadlineMs: options.deadlineMs ?? timeoutMs })
    if (call.isSettled) return
    const over = (): void => call.succeed(undefined)
    void openCalls.settled().then(over)
    if (options.deadlineMs !== undefined) return
    let alarm: Alarm | undefined
    const look = (now: SessionState): void => {
      if (now !== 'connected') {
        alarm ??= clock.wakeAfter(timeoutMs * partWithoutConnection, over)
        return
      }
      alarm?.cancel()
      alarm = undefined
    }
    look(state)
    const stop = onState(look)
    call.onSettled(() => {
      stop()
      alarm?.cancel()
    })
  })
}
