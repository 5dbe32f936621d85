/** Reads a resource of the API for a component, and keeps it up to date. */
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { InputArgument, Query, Result, Route } from '@quorate/admin/v1/client/route-types'
import { useCallback, useLayoutEffect, useState } from 'preact/hooks'
import { generation } from './connection.ts'
import { poll } from './poll.ts'
import { request, type RequestOptions } from './request.ts'

export interface Resource<T> {
  /** The last result. It stays during a reload, and while the server is unreachable or limits the rate. */
  readonly data: T | undefined
  readonly error: ApiError | undefined
  /** True until the first result or error. */
  readonly isLoading: boolean
  readonly reload: () => void
}

export interface ResourceOptions<R extends Route> {
  readonly refreshMs?: number | undefined
  readonly timeoutMs?: number | undefined
  /** Lets a refresh transfer only what is new. A reload starts again with the whole resource. */
  readonly increment?: {
    readonly query: (known: Result<R>) => Query<R>
    readonly merge: (known: Result<R>, newer: Result<R>) => Result<R>
  }
}

interface Outcome<T> {
  readonly key?: string
  readonly data?: T | undefined
  readonly error?: ApiError
}

/** Reads again after a sign-in, a sign-out and a reconnection. With an undefined route, it reads nothing. */
export function useResource<R extends Route>(
  route: R | undefined,
  ...[options]: InputArgument<R, ResourceOptions<R>>
): Resource<Result<R>> {
  const { refreshMs, timeoutMs, increment }: ResourceOptions<R> = options ?? {}
  const key = route && JSON.stringify([route, options?.params, options?.query])
  const [outcome, setOutcome] = useState<Outcome<Result<R>>>({})
  const [reloadCount, setReloadCount] = useState(0)
  const reload = useCallback(() => setReloadCount((count) => count + 1), [])

  // An ordinary effect would send the request only after the browser has painted the loading state.
  useLayoutEffect(() => {
    if (route === undefined || key === undefined) return undefined
    let known: Result<R> | undefined
    return poll(async (signal) => {
      try {
        const query = { ...options?.query, ...(known && increment?.query(known)) }
        const input: unknown[] = [{ ...options, query, signal }]
        const result = await request(route, ...(input as InputArgument<R, RequestOptions>))
        known = known && increment ? increment.merge(known, result) : result
        if (!signal.aborted) setOutcome({ key, data: known })
      } catch (error) {
        if (signal.aborted) return
        if (!(error instanceof ApiError)) throw error
        setOutcome((last) => ({
          key,
          error,
          data: error.isTransient && last.key === key ? last.data : undefined,
        }))
      }
    }, refreshMs)
  }, [key, refreshMs, timeoutMs, reloadCount, generation.value])

  const { data, error }: Outcome<Result<R>> = outcome.key === key ? outcome : {}
  return { data, error, isLoading: key !== undefined && outcome.key !== key, reload }
}
