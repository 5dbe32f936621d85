/** What an administrator means by a subject or a path that was pasted with stray characters around it. */
import type { ApiError } from '@quorate/admin/v1/client/api-error'
import { trimStrays } from '@quorate/admin/v1/client/stray-characters'
import { request } from './request.ts'

/** @param offered the text with which the form has opened. It comes from the server, so it is exact. */
export function meantName(typed: string, offered?: string): string {
  return typed === offered ? typed : trimStrays(typed)
}

/** Like {@link meantName}, but a node's name may really end in a space. */
export async function meantPath(typed: string, offered?: string): Promise<string> {
  const trimmed = meantName(typed, offered)
  if (trimmed === typed) return typed
  // If this request cannot tell, the server checks the path again when it is stored.
  return await request('GET /v1/acl', { query: { path: typed } }).then(
    () => typed,
    ({ status }: ApiError) => (status === 400 || status === 404 ? trimmed : typed),
  )
}
