/** Runs the application's task for an item that this process owns, and starts it again if it throws. */
import type { ClientCodec } from '@quorate/client/core'
import { abortSource, onAbort } from '../foundation/abort-source.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { parentOf } from '../foundation/container.ts'
import { pause, Setbacks } from '../foundation/outcome.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import type { Leadership } from '../leader/run-as-leader.ts'

/**
 * Works on one item until `signal` is aborted. `token` is greater than that of every earlier owner
 * of the item, and `guarded` writes only while this process owns it.
 */
export type ItemTask<C extends ClientCodec> = (item: string, ownership: Leadership<C>) => unknown

/** Resolves once the ownership's signal is aborted and the task has returned. */
export async function runItemTask<C extends ClientCodec>(
  zk: BytesClient,
  task: ItemTask<C>,
  item: string,
  ownership: Leadership<C>,
): Promise<void> {
  const { signal, token, guarded, path } = ownership
  const { clock, random } = zk.world
  const pauses = new Setbacks({ clock, random }, item)
  while (ownership.isHeld && !signal.aborted) {
    // Each attempt has its own signal, which stops what a failed one has left running.
    const attempt = abortSource()
    const stopForwarding = onAbort(signal, () => attempt.abort(signal.reason))
    try {
      await task(item, {
        signal: attempt.signal,
        token,
        guarded,
        path,
        get isHeld() {
          return ownership.isHeld
        },
      })
      await new Promise<void>((resolve) => void onAbort(signal, resolve))
    } catch (cause) {
      attempt.abort(cause)
      if (signal.aborted) return
      const message = `The task of ${parentOf(path)} has failed, and starts again after a pause: ${messageOf(cause)}`
      zk.world.warn?.(new RecipeError('TaskFailed', { path: parentOf(path), message, cause }))
      await pause(zk, pauses.failed(cause), signal)
    } finally {
      stopForwarding()
    }
  }
}

function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : `it threw a value of type ${typeof thrown}`
}
