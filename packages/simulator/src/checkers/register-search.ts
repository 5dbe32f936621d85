/** The sequential model of a register: a node that is created, read, and written either unconditionally or by compare-and-set. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  findLinearization,
  type SequentialModel,
  type TimedOperation,
  type Verdict,
} from './linearization-search.ts'

export type RegisterEffect =
  | { readonly type: 'create'; readonly data: string }
  /** Version −1 matches any version. */
  | { readonly type: 'write'; readonly data: string; readonly version: number }
  | { readonly type: 'read' }

export interface RegisterOperation extends TimedOperation {
  readonly effect: RegisterEffect
  /** Undefined: no reply came. */
  readonly outcome:
    | {
        readonly err: number
        readonly version: number | undefined
        readonly data: string | undefined
      }
    | undefined
}

/** A register that exists. Before its creation, the state is undefined. */
interface Register {
  readonly data: string
  readonly version: number
}

export function isLinearizable(chronicle: readonly RegisterOperation[]): Verdict {
  return findLinearization(registerModel, chronicle)
}

const registerModel: SequentialModel<Register | undefined, RegisterOperation> = {
  initial: undefined,
  step(register, { effect, outcome }) {
    const { err, after } = apply(register, effect)
    const matchesReply =
      outcome === undefined ||
      (outcome.err === err &&
        (outcome.version === undefined || outcome.version === after?.version) &&
        (outcome.data === undefined || outcome.data === after?.data))
    return matchesReply ? { state: after } : undefined
  },
  isRead: ({ effect, outcome }) =>
    effect.type === 'read' || (outcome !== undefined && outcome.err !== ErrorCode.Ok),
  key: (register) => (register === undefined ? '' : `${register.version} ${register.data}`),
}

function apply(
  register: Register | undefined,
  effect: RegisterEffect,
): { readonly err: number; readonly after: Register | undefined } {
  if (effect.type === 'create') {
    return register === undefined
      ? { err: ErrorCode.Ok, after: { data: effect.data, version: 0 } }
      : { err: ErrorCode.NodeExists, after: register }
  }
  if (register === undefined) return { err: ErrorCode.NoNode, after: undefined }
  if (effect.type === 'read') return { err: ErrorCode.Ok, after: register }
  if (effect.version !== -1 && effect.version !== register.version)
    return { err: ErrorCode.BadVersion, after: register }
  return { err: ErrorCode.Ok, after: { data: effect.data, version: register.version + 1 } }
}
