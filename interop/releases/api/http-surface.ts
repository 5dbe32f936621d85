/** Reads the routes and metrics from the admin port of a standalone server. */
import { superuser } from '../built-command.ts'
import type { NamesByGroup, Surface } from './surface.ts'

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly allOf?: readonly Schema[]
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>
}

interface Operation {
  readonly parameters?: readonly { readonly in: string; readonly name: string }[]
  readonly requestBody?: Body
  readonly responses: Readonly<Record<string, Body>>
}

interface Reply {
  readonly status: number
  readonly allow: string
  readonly text: string
  readonly json: Readonly<Record<string, unknown>>
}

const plainPaths = ['/', '/livez', '/readyz', '/metrics', '/commands', '/v1/openapi.json']

/** @param commandRoutes the routes below `/commands/` to look for, such as `GET /commands/ruok`. OpenAPI does not describe them. */
export async function readHttpSurface(
  port: number,
  commandRoutes: readonly string[],
): Promise<Pick<Surface, 'routes' | 'scraped'>> {
  const metrics = (await get(port, '/metrics')).text.match(/(?<=^# TYPE )\S+/gm) ?? []
  const routes: NamesByGroup = {}
  for (const path of plainPaths)
    if ((await get(port, path)).status === 200) routes[`GET ${path}`] = []

  const { paths = {} } = (await get(port, '/v1/openapi.json')).json as {
    readonly paths?: Record<string, Record<string, Operation>>
  }
  for (const [path, operations] of Object.entries(paths))
    for (const [method, operation] of Object.entries(operations))
      routes[`${method.toUpperCase()} ${path}`] = namesIn(operation)

  for (const route of commandRoutes) {
    const [method, path] = route.split(' ')
    const { status, allow, json } = await get(port, `${path}?traceMask=306&streaming=false`)
    // A POST command is not run. It shows itself by refusing the GET.
    if (method === 'POST' && status === 405 && allow.includes('POST')) routes[route] = []
    const isKnown = 'command' in json && !/unknown command/i.test(String(json['error']))
    if (method === 'GET' && status === 200 && isKnown) routes[route] = Object.keys(json)
  }
  return { routes, scraped: Object.fromEntries(metrics.map((name) => [name, []])) }
}

async function get(port: number, path: string): Promise<Reply> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    headers: { authorization: `digest ${superuser}` },
    signal: AbortSignal.timeout(60_000),
  })
  const text = await response.text()
  const json = (text.startsWith('{') ? JSON.parse(text) : {}) as Reply['json']
  return { status: response.status, allow: response.headers.get('allow') ?? '', text, json }
}

function namesIn({ parameters = [], requestBody, responses }: Operation): readonly string[] {
  const successes = Object.entries(responses).filter(([status]) => Number(status) < 300)
  return [
    ...parameters.map((parameter) => `${parameter.in}.${parameter.name}`),
    ...fieldsOf(schemaOf(requestBody), 'body'),
    ...successes.flatMap(([status, body]) => fieldsOf(schemaOf(body), status)),
  ]
}

function schemaOf(body: Body | undefined): Schema | undefined {
  return body?.content?.['application/json']?.schema
}

/** The dotted names of all properties. */
function fieldsOf(schema: Schema | undefined, prefix: string): readonly string[] {
  if (schema === undefined) return []
  const { properties = {}, items, anyOf = [], oneOf = [], allOf = [] } = schema
  return [
    ...Object.entries(properties).flatMap(([name, inner]) => [
      `${prefix}.${name}`,
      ...fieldsOf(inner, `${prefix}.${name}`),
    ]),
    ...[items, ...anyOf, ...oneOf, ...allOf].flatMap((inner) => fieldsOf(inner, prefix)),
  ]
}
