/** The state of the ensemble. The frame polls it on every page, which also detects a lost and a restored connection. */
import { effect, signal } from '@preact/signals'
import type { ApiError } from '@quorate/admin/v1/client/api-error'
import type { Ensemble } from '@quorate/admin/v1/contract/ensemble'
import { authorization } from './credentials.ts'
import { poll } from './poll.ts'
import { request } from './request.ts'
import type { Resource } from './use-resource.ts'

const refreshMs = 1_000
const timeoutMs = 5_000

const reloadCount = signal(0)
const reload = (): void => void reloadCount.value++

export const ensemble = signal<Resource<Ensemble>>({
  data: undefined,
  error: undefined,
  isLoading: true,
  reload,
})

export function trackEnsemble(): () => void {
  return effect(() => {
    void [authorization.value, reloadCount.value]
    return poll(async (aborted) => {
      try {
        const data = await request('GET /v1/ensemble', { signal: aborted, timeoutMs })
        ensemble.value = { data, error: undefined, isLoading: false, reload }
      } catch (failure) {
        if (aborted.aborted) return
        const error = failure as ApiError
        const data = error.isTransient ? ensemble.peek().data : undefined
        ensemble.value = { data, error, isLoading: false, reload }
      }
    }, refreshMs)
  })
}
