/**
 * Limits the unanswered writes of a connection to those whose outcomes the servers keep. `bursts.ts` has the servers' side.
 *
 * 1. At most `writesMax` writes are unanswered, as the server last set it.
 * 2. A write has an ordinary xid only if fewer than {@link ordinaryWritesMax} are unanswered.
 * 3. A burst of large results ends early, because the servers bound their outcomes by bytes.
 */
import { burstRequestBytesMin, ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Call } from '../calls/call.ts'

/** A thirty-second of what the servers keep for all sessions. */
const resultBytesMax = 1_048_576
/** The result of a multi is largest if it has a Stat for each of many short operations. */
const multiResultFactor = 4

export class WriteAllowance {
  writesMax: number
  readonly #canAskAboutBurst: boolean
  #count = 0
  #resultBytes = 0

  constructor(writesMax: number, limits: { readonly requestBytesMax: number }) {
    this.writesMax = writesMax
    this.#canAskAboutBurst = limits.requestBytesMax >= burstRequestBytesMin
  }

  /** Whether the next write needs a burst xid. */
  get isInBurst(): boolean {
    return this.#count >= ordinaryWritesMax
  }

  get isUsedUp(): boolean {
    if (this.#count >= this.writesMax) return true
    return this.isInBurst && (!this.#canAskAboutBurst || this.#resultBytes >= resultBytesMax)
  }

  sent(write: Call): void {
    this.#count++
    this.#resultBytes += resultBytesOf(write)
  }

  /** Call this while the write still has its `bytes`. */
  answered(write: Call): void {
    this.#count--
    this.#resultBytes -= resultBytesOf(write)
  }
}

/** An estimate of the result's size, without the Stat of a single operation. */
function resultBytesOf({ operation, bytes }: Call): number {
  if (operation.type === OpCode.multi) return multiResultFactor * bytes
  return (operation.serverPath ?? operation.path)?.length ?? 0
}
