/** The periods in which a worker was running and connected, from its journal and the record of its pauses and its kill. */
import type { WorkerRecord } from './check-input.ts'

export interface Span {
  readonly fromUs: number
  readonly toUs: number
}

export class ConnectedPeriods {
  readonly #spans: readonly Span[]
  readonly #witness: WorkerRecord

  constructor(witness: WorkerRecord) {
    this.#witness = witness
    this.#spans = connectedSpans(witness)
  }

  /** Whether the worker was running and connected during the whole span. */
  covers({ fromUs, toUs }: Span): boolean {
    const { pauses } = this.#witness
    return (
      this.#spans.some((span) => span.fromUs <= fromUs && span.toUs >= toUs) &&
      !pauses.some((pause) => pause.fromUs <= toUs && pause.toUs >= fromUs)
    )
  }
}

function connectedSpans({ journal, killedAtUs }: WorkerRecord): readonly Span[] {
  const spans: Span[] = []
  let fromUs: number | undefined
  const end = (toUs: number): void => {
    if (fromUs !== undefined) spans.push({ fromUs, toUs })
    fromUs = undefined
  }
  for (const { atUs, event } of journal.entries) {
    if (event.type === 'connected') fromUs ??= atUs
    else if (['cutOff', 'expired', 'began', 'closed'].includes(event.type)) end(atUs)
  }
  // The worker was still running when it wrote its last entry.
  end(Math.min(journal.entries.at(-1)?.atUs ?? 0, killedAtUs ?? Infinity))
  return spans
}
