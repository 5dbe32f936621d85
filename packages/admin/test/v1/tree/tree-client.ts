/** A client of the tree's routes. */
import assert from 'node:assert/strict'
import { type Acl, digestId, Perms } from '@quorate/client'
import { type ChangeEvent, changeEventSchema } from '../../../src/v1/contract/changes.ts'
import type { NodeValue } from '../../../src/v1/contract/nodes.ts'
import { type WatchEvent, watchEventSchema } from '../../../src/v1/contract/watch.ts'
import { type Answer, send } from '../../admin-fixture.ts'

type Query = Readonly<Record<string, string | number | boolean>>

export const alice = 'alice:secret'
export const aliceOnly: readonly Acl[] = [
  { perms: Perms.all, id: { scheme: 'digest', id: digestId(alice) } },
]

export function text(data: string): NodeValue {
  return { encoding: 'utf8', data }
}

export class TreeClient {
  readonly #url: string
  readonly #headers: Record<string, string>

  constructor(host: { readonly adminUrl: string | undefined }, login?: string) {
    this.#url = host.adminUrl!
    this.#headers = login === undefined ? {} : { authorization: `digest ${login}` }
  }

  /** @param route such as `GET node` */
  send(route: string, query?: Query, body?: unknown): Promise<Answer> {
    const [method, name] = route.split(' ')
    return send(this.url(name, query), { method, headers: this.#headers, body })
  }

  url(name: string, query: Query = {}): string {
    const pairs = Object.entries(query).map(([key, value]): [string, string] => [
      key,
      String(value),
    ])
    return `${this.#url}/v1/${name}?${new URLSearchParams(pairs).toString()}`
  }

  async ok<T>(route: string, query?: Query, body?: unknown): Promise<T> {
    const answer = await this.send(route, query, body)
    assert.ok(answer.status < 300, `${route}: ${answer.text}`)
    return answer.json as T
  }

  /** The status and the code, such as `404 NO_NODE`. */
  async failure(route: string, query?: Query, body?: unknown): Promise<string> {
    const { status, json } = await this.send(route, query, body)
    return `${status} ${String(json['code'])}`
  }

  async *watch(...paths: string[]): AsyncGenerator<WatchEvent, undefined> {
    const response = await fetch(`${this.#url}/v1/watch`, {
      method: 'POST',
      headers: { ...this.#headers, 'content-type': 'application/json' },
      body: JSON.stringify({ paths }),
    })
    for await (const { data } of eventsOf(response)) yield watchEventSchema.parse(data)
  }

  async *changes(
    query: Query,
    headers: Record<string, string> = {},
  ): AsyncGenerator<ChangeEvent, undefined> {
    const response = await fetch(this.url('changes', query), {
      headers: { ...this.#headers, ...headers },
    })
    for await (const { id, data } of eventsOf(response)) {
      const event = changeEventSchema.parse(data)
      assert.deepEqual(event, data)
      assert.equal(id, event.type === 'end' ? undefined : event.cursor)
      yield event
    }
  }
}

async function* eventsOf(response: Response): AsyncGenerator<{ id?: string; data: unknown }> {
  assert.equal(response.headers.get('content-type'), 'text/event-stream')
  let rest = ''
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    const events = (rest + chunk).split('\n\n')
    rest = events.pop()!
    for (const event of events.filter((each) => each !== ':')) {
      const [, id, data] = /^(?:id: (\S+)\n)?data: ([^\n]*)$/.exec(event)!
      yield { id, data: JSON.parse(data) }
    }
  }
}
