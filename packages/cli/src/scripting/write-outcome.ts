/** Tells a write that failed from one that may have been applied. */
import { ZooKeeperError } from '@quorate/client'
import { ScriptError } from './script-error.ts'

/** A server closes the connection when a request exceeds its `jute.maxbuffer`, which is just under 1 MiB by default. */
const safeValueBytesMax = 1_000_000

/** @throws ScriptError OUTCOME_UNKNOWN if the reply was lost, so that a script does not blindly repeat the write */
export async function written<R>(write: Promise<R>, value?: Uint8Array): Promise<R> {
  try {
    return await write
  } catch (cause) {
    if (!(cause instanceof ZooKeeperError)) throw cause
    const isLost = cause.retryable || cause.code === 'SessionExpired'
    if (!isLost) throw cause
    const size = value?.length ?? 0
    const hint =
      size > safeValueBytesMax
        ? ` The value has ${size} bytes, which may exceed the servers' jute.maxbuffer (1 MB by default).`
        : ''
    const { code, applied, path = 'the node' } = cause
    if (applied === 'no') {
      const message = `The write to ${path} failed and was not applied.${hint}`
      throw new ScriptError(hint === '' ? code : 'RequestTooLarge', message, { cause })
    }
    const message = `No reply arrived, so the write to ${path} may have been applied. Read the node before retrying.${hint}`
    throw new ScriptError('OUTCOME_UNKNOWN', message, { cause })
  }
}
