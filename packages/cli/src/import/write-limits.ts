/** The options that bound the requests of `quorate import` and `quorate undo`. */
import type { TextOption } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'

type ByOption<T> = Readonly<Record<'jute-maxbuffer' | 'sequence-steps', T>>

export interface WriteLimits {
  readonly requestBytesMax: number
  readonly sequenceStepsMax: number
}

export const writeLimitOptions: ByOption<
  TextOption & { readonly default: string; readonly read: ReturnType<typeof whole> }
> = {
  'jute-maxbuffer': {
    value: 'BYTES',
    read: whole(),
    default: '1048575',
    help: "the server's request limit",
  },
  'sequence-steps': {
    value: 'N',
    read: whole({ min: 0 }),
    default: '1000000',
    help: 'the most by which to raise a sequence counter on Apache ZooKeeper, where each increment costs a write; with 0, sequence numbers may be reused',
  },
}

export function writeLimitsOf(values: ByOption<number>): WriteLimits {
  return { requestBytesMax: values['jute-maxbuffer'], sequenceStepsMax: values['sequence-steps'] }
}
