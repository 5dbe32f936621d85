/** The input and the result of each route, derived from the route table. Only types are imported, so a client loads no schema. */
import type { z } from 'zod'
import type { routeTable } from '../contract/route-table.ts'

type RouteTable = typeof routeTable

/** A method and a path, such as `GET /v1/node`. */
export type Route = keyof RouteTable

export type Result<R extends Route> = RouteTable[R] extends {
  response: { 200: infer Schema extends z.ZodType } | { 201: infer Schema extends z.ZodType }
}
  ? z.output<Schema>
  : undefined

/** The parts of a request. A part that may be empty can be left out. */
export type Input<R extends Route> = R extends Route
  ? Part<'params', RouteTable[R] extends { params: infer Schema } ? z.input<Schema> : never> &
      Part<'query', Query<R>> &
      Part<'body', Body<R>>
  : never

/** A query string holds only text, so a caller gives the numbers and booleans that the server reads from that text. */
export type Query<R extends Route> = RouteTable[R] extends { querystring: infer Schema }
  ? { readonly [Name in keyof z.input<Schema>]: QueryValue<Schema, Name> }
  : never

type QueryValue<Schema, Name extends keyof z.input<Schema>> =
  | z.output<Schema>[Name & keyof z.output<Schema>]
  | (object extends Pick<z.input<Schema>, Name> ? undefined : never)

type Body<R extends Route> = R extends 'POST /v1/import'
  ? Blob
  : RouteTable[R] extends { body: infer Schema }
    ? NonNullable<z.input<Schema>>
    : never

type Part<Name extends string, Value> = [Value] extends [never]
  ? { readonly [Key in Name]?: never }
  : object extends Value
    ? { readonly [Key in Name]?: Value }
    : { readonly [Key in Name]: Value }

/** The argument after a route, which can be left out if the route needs no input. */
export type InputArgument<R extends Route, Options = unknown> =
  object extends Input<R> ? [input?: Input<R> & Options] : [input: Input<R> & Options]
