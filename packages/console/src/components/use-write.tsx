/** Runs one change at a time, and keeps its error for the form that made it. */
import { ApiError } from '@quorate/admin/v1/client/api-error'
import { useState } from 'preact/hooks'
import { Notice } from './states.tsx'
import { UserText } from './user-text.tsx'

export interface Write {
  readonly isBusy: boolean
  readonly error: ApiError | undefined
  readonly run: (change: () => Promise<void>) => void
  readonly reset: () => void
}

/** @param onSettled runs after a success and after a failure, since both can mean that the data has changed */
export function useWrite(onSettled: () => void): Write {
  const [isBusy, setBusy] = useState(false)
  const [error, setError] = useState<ApiError>()
  const attempt = async (change: () => Promise<void>): Promise<void> => {
    setBusy(true)
    setError(undefined)
    try {
      await change()
    } catch (failure) {
      if (!(failure instanceof ApiError)) throw failure
      setError(failure)
    } finally {
      setBusy(false)
      onSettled()
    }
  }
  const run: Write['run'] = (change) => void (isBusy || attempt(change))
  return { isBusy, error, run, reset: () => setError(undefined) }
}

/** @param title says what did not happen. It is replaced if the change may have taken effect. */
export function WriteError({
  title,
  error,
}: {
  readonly title: string
  readonly error: ApiError | undefined
}) {
  if (error === undefined) return null
  const isUnknown = error.status === 0 || error.code === 'OUTCOME_UNKNOWN'
  return (
    <Notice tone="danger" title={isUnknown ? 'The outcome is unknown' : title}>
      <UserText text={error.message} /> <code>{error.code}</code>
    </Notice>
  )
}
