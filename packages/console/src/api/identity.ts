/** Who the user is, and what the server lets the user do. */
import { batch, computed, effect, signal } from '@preact/signals'
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { WhoAmI } from '@quorate/admin/v1/contract/identity'
import { generation, invalidate } from './connection.ts'
import {
  authorization as signedIn,
  basicAuthorization,
  setAuthorization,
  userOf,
} from './credentials.ts'
import { poll } from './poll.ts'
import { request } from './request.ts'

const refreshMs = 3_000

/** Undefined until the server has answered, and if it requires a sign-in. */
export const identity = signal<WhoAmI>()
/** Why the server shows nothing without a sign-in, and where the administrator's password is. Undefined if it admits the user. */
export const refusal = signal<string>()
export const isReadOnly = computed(() => identity.value?.isReadOnly ?? false)
export const mayAdminister = computed(
  () => identity.value?.isAdministrator === true && !isReadOnly.value,
)
/** Why the console has signed the user out. It stays until the next sign-in, or until it is dismissed. */
export const signOutReason = signal<string>()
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
    signOutReason.value = undefined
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

/** Follows the identity, which a new password, a revocation or a grant can change at any time. */
export function trackIdentity(): () => void {
  return effect(() => {
    void generation.value
    const stop = poll(async (aborted) => {
      try {
        const answer = await request('GET /v1/whoami', { signal: aborted })
        refusal.value = undefined
        if (answer.isPasswordWrong) endSignIn(true)
        else if (JSON.stringify(answer) !== JSON.stringify(identity.peek())) identity.value = answer
      } catch (error) {
        if (!(error instanceof ApiError) || error.status !== 401) return
        if (signedIn.peek() !== undefined)
          return endSignIn(identity.peek()?.isAdministrator === true)
        stop()
        identity.value = undefined
        refusal.value = error.message
      }
    }, refreshMs)
    return stop
  })
}

/** The server does not say why it refuses a stored user, because that would help to guess names. */
function endSignIn(isAdministrator: boolean): void {
  const user = userOf(signedIn.peek()!)
  signOutReason.value = isAdministrator
    ? `The password of ${user} has been replaced.`
    : `The user ${user} has been removed or revoked, or its password has changed.`
  signOut()
}
