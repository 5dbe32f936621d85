/** Addresses within the console. They are fragments, such as `#/tree?path=/app`, so they work under any prefix of a reverse proxy. */
import { queryString } from '@quorate/admin/v1/client/api-client'

export interface Route {
  /** Empty for the start page. */
  readonly page: string
  readonly query: URLSearchParams
}

export type Query = Readonly<Record<string, string | number | boolean | undefined>>

export function parseRoute(hash: string): Route {
  const [, page = '', query = ''] = /^#?\/?([^?]*)\??(.*)$/s.exec(hash) ?? []
  return { page, query: new URLSearchParams(query) }
}

export function href(page: string, query?: Query): string {
  return `#/${page}${queryString(query).replaceAll('%2F', '/')}`
}
