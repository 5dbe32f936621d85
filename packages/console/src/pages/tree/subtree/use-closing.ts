import { useEffect, useMemo } from 'preact/hooks'

export interface Closing {
  /** Aborts when the dialog is closed. */
  readonly signal: AbortSignal
  /** Makes `work` end quietly if the signal aborts it. */
  readonly quietly: (work: () => Promise<void>) => () => Promise<void>
}

/** Ends a dialog's reads when it closes, so that they do not hold the user's place in the server's queue. */
export function useClosing(): Closing {
  const controller = useMemo(() => new AbortController(), [])
  useEffect(() => () => controller.abort(), [])
  const { signal } = controller
  return {
    signal,
    quietly: (work) => () =>
      work().catch((error: unknown) => {
        if (!signal.aborted) throw error
      }),
  }
}
