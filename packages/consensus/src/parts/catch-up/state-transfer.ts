/** What all engines decide alike when they send or receive a whole state. */
import type { SnapshotStore, StateImage } from '../../engine/engine-ports.ts'
import type { Appointment } from '../../engine/peer-link.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'

/** Opens the state in the fastest format that the peer accepts. */
export function openImageFor(
  peer: { readonly acceptsStoreFiles: boolean },
  snapshots: SnapshotStore,
  ready: (image: StateImage) => void,
): Appointment {
  const files = peer.acceptsStoreFiles ? snapshots.openFileImage(ready) : undefined
  return files ?? snapshots.openImage(ready)
}

/** The log code and the reason with which a role ends because a `StateReceiver` has refused its stream. */
export function describeRefusal(error: Error): [LogCode, string] {
  const { code } = error as { readonly code?: unknown }
  return code === 'STORE_COPY_FAILED'
    ? [code, error.message]
    : ['SNAP_UNREADABLE', `cannot read the received snapshot: ${error.message}`]
}
