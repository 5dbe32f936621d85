import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import {
  digestMd5Proofs,
  parseDigestMd5Directives,
  quoteDigestMd5Value,
} from '@quorate/protocol/sasl/digest-md5'
import * as fc from 'fast-check'
import { digestMd5Client, DigestMd5Server, md5 } from '../../src/sasl/digest-md5.ts'
import { jaasSection, parseJaas } from '../../src/sasl/jaas.ts'

const empty = new Uint8Array(0)
const service = { protocol: 'imap', serverName: 'elwood.innosoft.com' }
const passwords = new Map([
  ['chris', 'secret'],
  ['jürgen', 'pä€'],
])

/** The values of the example in section 4 of RFC 2831. */
const example = {
  charset: 'utf-8',
  username: 'chris',
  realm: 'elwood.innosoft.com',
  nonce: 'OA6MG9tEQGm2hh',
  nc: '00000001',
  cnonce: 'OA6MHXh6VqTrRk',
  'digest-uri': 'imap/elwood.innosoft.com',
  response: 'd388dad90d4bbd760a152321f2143af7',
  qop: 'auth',
}

function textOf(directives: Readonly<Record<string, string>>): string {
  return Object.entries(directives)
    .map(([name, value]) => `${name}=${quoteDigestMd5Value(value)}`)
    .join(',')
}

function respond(text: string) {
  const server = new DigestMd5Server(passwords, service, example.nonce)
  server.evaluate(empty)
  return server.evaluate(Buffer.from(text))
}

/** The example with a valid proof for other inputs. */
function signed(username: string, password: string, authzid?: string): string {
  const inputs = { ...example, digestUri: example['digest-uri'], md5, username, password }
  const { response } = digestMd5Proofs({ ...inputs, authorizationId: authzid })
  return textOf({ ...example, username, response, ...(authzid && { authzid }) })
}

function newClient() {
  const file = parseJaas('C { M required username="jürgen" password="pä€"; };', 'f')
  return digestMd5Client(jaasSection(file, 'C'), service)()
}

describe('the DIGEST-MD5 server', () => {
  it('reproduces the example of the RFC', () => {
    const step = respond(textOf(example))
    assert.ok(step.isComplete)
    assert.deepEqual(
      { ...step, isOutdated: step.isOutdated!() },
      {
        isOutdated: false,
        isComplete: true,
        token: Buffer.from('rspauth=ea40f60335c427b5527b84dbabcdfffd'),
        authorizationId: 'chris',
      },
    )
  })

  it("accepts only the user's own name as the authorization id (CVE-2026-100252)", () => {
    assert.equal(respond(signed('chris', 'secret', 'chris')).isComplete, true)
    assert.throws(() => respond(signed('chris', 'secret', 'super')), /act as another user/)
  })

  it('refuses an unknown user exactly as it refuses a wrong password', () => {
    for (const text of [signed('chris', 'guess'), signed('eve', ''), signed('eve', example.nonce)])
      assert.throws(() => respond(text), { message: 'the user name or the password is wrong' })
  })

  it('refuses a response that is malformed or meant for something else', () => {
    for (const [text, message] of [
      [textOf({ ...example, nc: '00000002' }), /replayed/],
      [textOf({ ...example, 'digest-uri': 'ftp/elwood.innosoft.com' }), /not for the service/],
      [textOf({ ...example, realm: 'other' }), /not for the service/],
      [textOf({ ...example, qop: 'auth-conf' }), /quality of protection/],
      [textOf({ ...example, response: '' }), /is wrong/],
      [textOf({ ...example, cnonce: 'x'.repeat(4_096) }), /longer than 4096/],
      [`${textOf(example)},username="super"`, /malformed/],
      ['username="chris', /malformed/],
      ['', /has no nonce/],
    ] as const)
      assert.throws(() => respond(text), message)
  })

  it('refuses a recorded response, and accepts nothing after a refusal', () => {
    const server = new DigestMd5Server(passwords, service)
    server.evaluate(empty)
    const recorded = Buffer.from(textOf(example))
    assert.throws(() => server.evaluate(recorded), /replayed/)
    assert.throws(() => server.evaluate(empty), /already ended/)
    assert.throws(() => new DigestMd5Server(passwords, service).evaluate(recorded), /not empty/)
  })

  it('parses any values that were quoted', () => {
    fc.assert(
      fc.property(fc.string(), fc.string({ unit: 'binary' }), (a, b) => {
        assert.deepEqual(parseDigestMd5Directives(textOf({ a, b })), Object.entries({ a, b }))
      }),
    )
  })
})

describe('the DIGEST-MD5 client of a peer', () => {
  it('completes only after the server has proved that it knows the password', async () => {
    const client = newClient()
    const server = new DigestMd5Server(passwords, service)
    const challenge = server.evaluate((await client.evaluate(empty))!).token!
    const last = server.evaluate((await client.evaluate(challenge))!)
    assert.equal(last.isComplete && last.authorizationId, 'jürgen')
    assert.throws(() => client.evaluate(empty), /could not prove/)
    assert.equal(client.isComplete, false)
    assert.equal(await client.evaluate(last.token!), null)
    assert.equal(client.isComplete, true)
  })
})
