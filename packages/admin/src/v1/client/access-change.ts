/** A change of users or grants. The commands and the console preview it with a dry run before they make it. */
import type { AccessImpact } from '../contract/access.ts'
import type { Input, Route } from './route-types.ts'

type ChangeRoute = Exclude<Extract<Route, `${string} /v1/access/${string}`>, `GET ${string}`>

export type AccessRequest = { [R in ChangeRoute]: { readonly route: R } & Input<R> }[ChangeRoute]

export function asDryRun<Request extends AccessRequest>(request: Request): Request {
  const part = request.body === undefined ? 'query' : 'body'
  return { ...request, [part]: { ...request[part], dryRun: true } }
}

/** Whether a person should confirm the change, because clients lose access now, or some are unknown. */
export function needsConfirmation({ clients, gaps }: AccessImpact): boolean {
  return gaps.length > 0 || clients.some(({ effect }) => effect !== 'expiring')
}
