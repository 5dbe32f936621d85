/** The requests of `quorate top`, `du`, `limits`, `users` and `grants`. */
import { CodedError } from '@quorate/protocol/platform/coded-error'
import { DataToolError } from '../backup/data-tool-error.ts'
import {
  addressAdvice,
  type AdminRequest,
  ask,
  errorIn,
  loginAdviceAfter,
} from '../connection/admin-request.ts'

const answerLengthMax = 32 * 1_048_576

/** Has the code of the JSON API. */
class ApiError extends CodedError<string> {
  override readonly name = 'ApiError'
}

/**
 * @param field one that every valid answer has
 * @throws DataToolError, or an error with the code that the server gave
 */
export async function callApi<Result>(
  request: AdminRequest,
  field: keyof Result & string,
  query: object = {},
): Promise<Result> {
  const url = new URL(request.url)
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, String(value))
  const answer = await ask({ ...request, url }, answerLengthMax)
  const { status, json } = answer
  if (status === 200 && field in json) return json as Result
  const { code } = json
  const reason = errorIn(answer)
  if (typeof code === 'string' && code !== 'NOT_FOUND' && reason !== undefined) {
    const needsLogin = status === 401 || code === 'NO_AUTH' || code === 'ADMINISTRATOR_REQUIRED'
    const advice = needsLogin ? loginAdviceAfter(reason) : undefined
    throw new ApiError(code, advice === undefined ? reason : `${reason} ${advice}`)
  }
  const advice =
    status === 404
      ? 'Apache ZooKeeper and earlier releases of Quorate do not have this command.'
      : (reason ?? addressAdvice)
  const message = `${request.url.href} did not accept the request (HTTP ${status}). ${advice}`
  throw new DataToolError('ADMIN_REQUEST_UNSUPPORTED', message, { status })
}

/** Whether the server may have made the change for which {@link callApi} has thrown this. */
export function mayHaveApplied({ code, cause }: Error & { readonly code: string }): boolean {
  const { status = 0 } = (cause ?? {}) as { status?: number }
  return status >= 500 || code === 'OUTCOME_UNKNOWN' || code === 'INTERNAL_ERROR'
}

/** Such as "Server 2 did not answer", or undefined if all members did. */
export function silentMembers(serverIds: readonly number[]): string | undefined {
  if (serverIds.length === 0) return undefined
  return `${serverIds.length === 1 ? 'Server' : 'Servers'} ${serverIds.join(', ')} did not answer`
}
