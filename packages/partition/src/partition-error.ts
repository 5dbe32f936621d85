import { CodedError } from '@quorate/protocol/platform/coded-error'

/** A failure of partitioning, with a stable code. */
export class PartitionError extends CodedError<`PARTITION_${string}`> {
  override readonly name = 'PartitionError'
}
