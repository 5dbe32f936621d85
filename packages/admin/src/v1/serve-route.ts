/** Connects a row of the route table with its handler. */
import type {
  FastifyContextConfig,
  RawReplyDefaultExpression,
  RawRequestDefaultExpression,
  RawServerDefault,
  RouteGenericInterface,
  RouteHandlerMethod,
  RouteShorthandOptions,
} from 'fastify'
import type { ZodTypeProvider } from 'fastify-type-provider-zod'
import type { AdminApp } from '../admin-context.ts'
import type { Route } from './client/route-types.ts'
import { routeTable } from './contract/route-table.ts'

type Handler<R extends Route> = RouteHandlerMethod<
  RawServerDefault,
  RawRequestDefaultExpression,
  RawReplyDefaultExpression,
  RouteGenericInterface,
  FastifyContextConfig,
  (typeof routeTable)[R],
  ZodTypeProvider
>

type Options = Pick<RouteShorthandOptions, 'config' | 'preHandler' | 'exposeHeadRoute'>

export function serve<R extends Route>(app: AdminApp, route: R, handler: Handler<R>): void
export function serve<R extends Route>(
  app: AdminApp,
  route: R,
  options: Options,
  handler: Handler<R>,
): void
export function serve(
  app: AdminApp,
  route: Route,
  ...rest: [handler: unknown] | [options: Options, handler: unknown]
): void {
  const [options, handler] = rest.length === 1 ? [{}, rest[0]] : rest
  const [method, url] = route.split(' ') as [string, string]
  const schema: object = routeTable[route]
  app.route({ ...options, method, url, schema, handler: handler as RouteHandlerMethod })
}
