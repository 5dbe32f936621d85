/** Keeps the current route in sync with the browser's address and history. */
import { signal } from '@preact/signals'
import { href, parseRoute, type Query } from './route.ts'

export { href }

export const route = signal(parseRoute(location.hash))

addEventListener('hashchange', readAddress)

export function navigate(page: string, query?: Query, { replace = false } = {}): void {
  const address = href(page, query)
  if (address === location.hash) return
  if (replace) history.replaceState(null, '', address)
  else history.pushState(null, '', address)
  readAddress()
}

/** Changes some parameters of the current page. An undefined value removes one. */
export function changeQuery(changes: Query, options?: { readonly replace: boolean }): void {
  const { page, query } = route.peek()
  navigate(page, { ...Object.fromEntries(query), ...changes }, options)
}

function readAddress(): void {
  route.value = parseRoute(location.hash)
}
