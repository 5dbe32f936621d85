/** Tests every route of a running admin server against its rule. `owner` has grants for the planted nodes, and `other` has not. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type IncomingMessage, request as httpRequest } from 'node:http'
import { request as httpsRequest, type RequestOptions } from 'node:https'
import { digestId, type ZooKeeper } from '@quorate/client'
import { accessPath, type AccessRules, type Grant } from '@quorate/replica/access/access-rules'
import { formatLimits, limitsPath } from '@quorate/replica/admission/limits'
import type { TestServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { administrator, administratorLogin, administratorSettings } from '../admin-fixture.ts'
import { deleted, root, type Rule, rulesByRoute, secret, unit } from './route-rules.ts'
import { routesBuiltBy } from './route-table.ts'
import { storeRules, verifier } from './stored-rules.ts'

type Host = Pick<TestServer, 'adminUrl' | 'client'>
type Caller = 'owner' | 'other' | 'anonymous' | 'administrator'
type Call = Pick<Rule, 'query' | 'body'>

export const settings = {
  ...administratorSettings,
  'quorate.admin.requestsPerSecond': 0,
  'admin.rateLimiterIntervalInMS': 0,
  '4lw.commands.whitelist': '*',
}

export const grants: readonly Grant[] = ['user:', 'x509:CN='].flatMap((scheme) => [
  ...[root, unit, '/zookeeper/config'].map((path) => ({
    subject: `${scheme}owner`,
    path,
    allow: 'write' as const,
  })),
  { subject: `${scheme}other`, path: '/apps/other', allow: 'write' },
])

export class GrantChecks {
  readonly callers: Record<Caller, RequestOptions> = {
    owner: { auth: 'owner:pw' },
    other: { auth: 'other:pw' },
    anonymous: {},
    administrator: { headers: administrator },
  }
  superuser!: ZooKeeper
  owner!: ZooKeeper
  readonly #host: Host

  constructor(host: Host) {
    this.#host = host
  }

  async plant(): Promise<void> {
    this.superuser = await this.#host.client()
    await this.superuser.addAuth('digest', administratorLogin)
    await this.store()
    await this.superuser.create(
      limitsPath,
      formatLimits([
        { kind: 'path', subject: unit, requestsPerSecond: 100_000, isReportOnly: true },
      ]),
    )
    const zk = (this.owner = await this.#host.client())
    await zk.addAuth('digest', 'owner:pw')
    await zk.create(root, secret, { createParents: true })
    await zk.create(unit, secret)
    await zk.create(`${root}/${secret}/${'a'.repeat(32)}__lock__`, secret, {
      createParents: true,
      ephemeral: true,
      sequential: true,
    })
    const top = `${deleted.path}/${secret}`
    await zk.create(top, '', { createParents: true })
    await Promise.all(Array.from({ length: 100 }, (_, at) => zk.create(`${top}/${at}`, '')))
    deleted.toTime = String(Date.now() - 1)
    await zk.delete(top, { recursive: true })
    await zk.get(unit, { watch() {} })
  }

  store(rules: Partial<AccessRules> = {}): Promise<void> {
    return storeRules(this.superuser, ['owner', 'other'], { grants, ...rules })
  }

  /** The status and the body. Of a stream, only the first event is read. */
  async ask(caller: Caller, route: string, call?: Call): Promise<string> {
    const response = await this.#open(caller, route, call)
    let text = `${response.statusCode} `
    for await (const chunk of response)
      if (/^200 (?:id|data): .*\n\n/s.test((text += chunk as string))) break
    if (!route.includes('/commands/snap'))
      for (const hidden of [verifier, digestId('owner:pw')])
        assert.ok(!text.includes(hidden), `${route}: ${text}`)
    return text
  }

  /** It must make the first request, which builds the application. */
  async checkRulesAreComplete(): Promise<void> {
    const routes = await routesBuiltBy(() => this.ask('owner', 'GET /v1/whoami'))
    assert.deepEqual(routes, Object.keys(rulesByRoute).toSorted())
  }

  async checkRoute(route: string): Promise<void> {
    const rule = rulesByRoute[route]
    // Traffic is reported for a few seconds only.
    if (route === 'GET /v1/traffic')
      await until(async () => {
        await Promise.all(Array.from({ length: 50 }, () => this.owner.get(unit)))
        return (await this.ask('owner', route)).includes(secret)
      })
    const expected = {
      open: /^200 /,
      filtered: /^200 /,
      granted: /^(?:403 |200 data: \{"type":"end").*"NO_AUTH"/,
      administrator: /^40[13] .*"(?:ADMINISTRATOR|AUTHENTICATION)_REQUIRED"/s,
    }[rule.kind]
    const third = {
      open: 'administrator',
      administrator: 'owner',
      filtered: 'other',
      granted: 'other',
    } as const
    for (const caller of new Set(['other', 'anonymous', third[rule.kind]] as const)) {
      const text = await this.ask(caller, route, rule)
      // A server that requires certificates admits no anonymous user.
      if (caller !== 'anonymous' || !text.startsWith('401')) assert.match(text, expected)
      assert.ok(!text.includes(secret), `${caller}: ${text}`)
    }
    if (rule.kind === 'administrator') {
      // A malformed body, or GET on a command that needs POST, is rejected after the access check, and changes nothing.
      const body = route.startsWith('GET') ? undefined : '{'
      assert.match(await this.ask('administrator', route, { body }), /^(?:200|400|405) /)
    } else if (rule.kind !== 'open') {
      const text = await this.ask('owner', route, rule)
      assert.match(text, /^20[01] (?!.*NO_AUTH)/s)
      assert.ok(rule.isSilent === true || text.includes(secret), text)
    }
  }

  /** {@link ask} fails if an answer has a verifier. */
  async checkRulesStayHidden(): Promise<void> {
    for (const [route, { query }] of Object.entries(rulesByRoute))
      if (route.startsWith('GET') && query !== undefined)
        assert.match(
          await this.ask('administrator', route, { query: { ...query, path: accessPath } }),
          /^(?:200|403) /,
        )
    const search = await this.ask('administrator', 'GET /v1/search', {
      query: { text: 'saslKey', in: 'values' },
    })
    assert.match(search, /^200 .*"matches":\[\]/)
    assert.match(
      await this.ask('administrator', 'GET /v1/usage', { query: { path: '/' } }),
      /^200 /,
    )
  }

  async checkUserIsShown(): Promise<void> {
    await this.owner.set(root, secret)
    for (const route of ['sessions', 'sessions/:id', 'traffic', `history?path=${root}`]) {
      await until(
        async () => (await this.ask('administrator', `GET /v1/${route}`)).includes('"user:owner"'),
        { what: route, timeoutMs: 10_000 },
      )
      assert.doesNotMatch(await this.ask('other', `GET /v1/${route}`), /owner/)
    }
  }

  /** Nothing changes in the subtree, so only the change of the rules can end the streams. */
  async checkStreamsEnd(): Promise<void> {
    for (const [rules, code] of [
      [{ grants: [] }, 'NO_AUTH'],
      [{ revocations: ['user:owner', 'x509:CN=owner'] }, 'AUTHENTICATION_FAILED'],
    ] as const) {
      const texts = ['', '']
      const ends = ['GET /v1/changes', 'POST /v1/watch'].map(async (route, at) => {
        for await (const chunk of await this.#open('owner', route, rulesByRoute[route]))
          texts[at] += chunk as string
      })
      await until(() => !texts.includes(''))
      assert.doesNotMatch(texts.join(), /"end"/)
      await this.store(rules)
      await Promise.all(ends)
      for (const text of texts) assert.match(text, new RegExp(`"end","code":"${code}"`))
      assert.match(await this.ask('owner', `GET /v1/node?path=${root}`), new RegExp(code))
      await this.store()
      assert.match(await this.ask('owner', `GET /v1/node?path=${root}`), /^200 /)
    }
  }

  async #open(caller: Caller, route: string, { query, body }: Call = {}): Promise<IncomingMessage> {
    const [method, path] = route
      .replace(':id', `0x${this.owner.sessionId!.toString(16)}`)
      .split(' ')
    const url = new URL(path, this.#host.adminUrl)
    if (query !== undefined) url.search = new URLSearchParams(query).toString()
    const open = url.protocol === 'https:' ? httpsRequest : httpRequest
    const request = open(url, {
      method,
      // A pooled connection would outlive a restart of the server.
      agent: false,
      // The first request loads the application, which is slow on a busy machine.
      signal: AbortSignal.timeout(90_000),
      ...this.callers[caller],
    })
    const isFile = body instanceof Buffer
    const text =
      typeof body === 'object' && !isFile
        ? JSON.stringify(body)
        : (body as string | Buffer | undefined)
    const type = isFile ? 'application/octet-stream' : 'application/json'
    if (text !== undefined)
      request.setHeader('content-type', type).setHeader('content-length', text.length)
    const [response] = (await once(request.end(text), 'response')) as [IncomingMessage]
    return response.setEncoding('utf8')
  }
}
