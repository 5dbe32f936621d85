/** Who the user is, and what the server lets the user do. */
import { batch, computed, effect, signal } from '@preact/signals'
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { WhoAmI } from '@quorate/admin/v1/contract/identity'
import { generation, invalidate } from './connection.ts'
import { authorization as signedIn, basicAuthorization, setAuthorization } from './credentials.ts'
import { poll } from './poll.ts'
import { request } from './request.ts'

const retryMs = 3_000

/** Undefined until the server has answered, and if it requires a sign-in. */
export const identity = signal<WhoAmI>()
/** Why the server shows nothing without a sign-in, and where the administrator's password is. Undefined if it admits the user. */
export const refusal = signal<string>()
export const isReadOnly = computed(() => identity.value?.isReadOnly ?? false)
export const mayAdminister = computed(
  () => identity.value?.isAdministrator === true && !isReadOnly.value,
)
export const isSignInOpen = signal(false)

export function openSignIn(): void {
  isSignInOpen.value = true
}

/** @throws ApiError if the server rejects the credentials; the previous user then stays signed in */
export async function signIn(
  user: string,
  password: string,
  survivesReload: boolean,
): Promise<void> {
  const authorization = basicAuthorization(user, password)
  const answer = await request('GET /v1/whoami', { authorization })
  if (answer.isPasswordWrong)
    throw new ApiError(401, 'AUTHENTICATION_FAILED', `The password of ${user} is wrong.`)
  batch(() => {
    setAuthorization(authorization, survivesReload)
    identity.value = answer
    refusal.value = undefined
    invalidate()
  })
}

export function signOut(): void {
  batch(() => {
    setAuthorization(undefined)
    identity.value = undefined
    invalidate()
  })
}

/** Reads the identity after each reconnection, sign-in and sign-out. It asks again until the server has answered, and while grants or a revocation can change the answer. */
export function trackIdentity(): () => void {
  return effect(() => {
    void generation.value
    const stop = poll(async (aborted) => {
      try {
        const answer = await request('GET /v1/whoami', { signal: aborted })
        refusal.value = undefined
        if (answer.isAdministrator || (answer.grants ?? signedIn.peek()) === undefined) stop()
        // The administrator's password has been replaced since the sign-in.
        if (answer.isPasswordWrong) signOut()
        else if (JSON.stringify(answer) !== JSON.stringify(identity.peek())) identity.value = answer
      } catch (error) {
        if (!(error instanceof ApiError) || error.status !== 401) return
        identity.value = undefined
        stop()
        // The user is revoked, or its password has ended.
        if (signedIn.peek() !== undefined) signOut()
        else refusal.value = error.message
      }
    }, retryMs)
    return stop
  })
}
