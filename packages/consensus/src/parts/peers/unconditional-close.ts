/**
 * An Apache ZooKeeper learner forgets a session when the closeSession that it forwarded is answered, even by an error. Its snapshots would
 * then lack a live session, so such a request must succeed even if the session has moved.
 *
 * The first Quorate server that receives the request marks it with a body, which an observer master passes on. Quorate's learners send no
 * body, and leaders that do not know the mark ignore it.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { ForwardedRequest } from '../../engine/terms.ts'

export const unconditionalCloseBody: Uint8Array = Uint8Array.of(1)

export function isUnconditionalClose({ type, body }: ForwardedRequest): boolean {
  return type === OpCode.closeSession && body.length > 0
}
