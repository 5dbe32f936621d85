/**
 * Unauthorised attempts on the client, election and quorum ports. Each must be refused, and the server must log the expected reason.
 * The same attempt with valid credentials is served before and after it.
 *
 * Each attempt has its own ensemble, because a server logs only a few refusals of a kind in ten seconds.
 */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { DevelopmentCa, type IssueOptions } from '@quorate/security/development-ca'
import { scratchDirectory } from '../../harness/scratch.ts'
import { eventually } from '../../harness/wait.ts'
import {
  newTrust,
  type PortName,
  type Trust,
  users,
  withSecuredEnsemble,
} from './refusals-ensemble.ts'
import { type Credentials, Visitor } from './refusals-visitor.ts'

interface Attempt {
  readonly name: string
  /** How it differs from the valid credentials. `earlier` is a visitor that was served. */
  readonly change: Partial<Credentials> | ((earlier: Visitor) => Partial<Credentials>)
  /** How the valid credentials differ from the usual ones, to stay close to the attempt. */
  readonly control?: Partial<Credentials>
  /** Whether the servers have a CRL. With one, OpenSSL reports a foreign CA as a missing CRL. */
  readonly hasCrl?: boolean
  /** The log line that goes with the disconnection, or the error of the request. */
  readonly refusal: readonly [LogCode, RegExp] | 'NoAuth'
}

type Role = 'client' | 'peer'

const root = scratchDirectory('refusals')

const trusts = { client: await newTrust('clients'), peer: await newTrust('servers') }
const digestUris = { client: 'zookeeper/zk-sasl-md5', peer: 'zookeeper-quorum/zk-quorum-sasl-md5' }
const codes = {
  client: { tls: 'CLIENT_TLS_FAILED', plaintext: 'CLIENT_SPOKE_PLAINTEXT', sasl: 'AUTH_FAILED' },
  peer: { tls: 'PEER_TLS_FAILED', plaintext: 'PEER_SPOKE_PLAINTEXT', sasl: 'PEER_SASL_REFUSED' },
} as const
const untrusted = /not from a CA in the trust store/

async function issued(ca: DevelopmentCa, options: Partial<IssueOptions> = {}) {
  return { certificate: await ca.issue({ name: 'app', hosts: ['127.0.0.1'], ...options }) }
}

function inDays(days: number): Date {
  return new Date(Date.now() + days * 86_400_000)
}

async function validCredentials(role: Role): Promise<Credentials> {
  const { ca } = trusts[role]
  const rest = { localAddress: '127.0.0.1', user: users[role], digestUri: digestUris[role] }
  return { tls: { ca: ca.cert }, ...(await issued(ca)), ...rest }
}

async function attemptsOnEveryPort(role: Role): Promise<Attempt[]> {
  const other = role === 'client' ? 'peer' : 'client'
  const { ca, revoked } = trusts[role]
  const { tls, plaintext, sasl } = codes[role]
  const namesake = await DevelopmentCa.create({ name: role === 'client' ? 'clients' : 'servers' })
  const wrongLogin = [sasl, /user name or the password is wrong/] as const
  // prettier-ignore
  return [
    { name: 'plaintext', change: { tls: undefined }, refusal: [plaintext, /TLS/] },
    { name: 'no certificate', change: { certificate: undefined }, refusal: [tls, /no certificate/] },
    { name: 'a foreign CA', change: await issued(await DevelopmentCa.create()), refusal: [tls, untrusted] },
    { name: 'a foreign CA with the name of the trusted one', change: await issued(namesake), refusal: [tls, untrusted] },
    { name: `a certificate from the ${other} CA`, change: await issued(trusts[other].ca), refusal: [tls, untrusted] },
    { name: 'an expired certificate', change: await issued(ca, { notAfter: inDays(-1) }), refusal: [tls, /has expired/] },
    { name: 'a certificate that is not valid yet', change: await issued(ca, { notBefore: inDays(1) }), refusal: [tls, /not valid yet/] },
    { name: 'a revoked certificate', change: { certificate: revoked }, hasCrl: true, refusal: [tls, /is revoked/] },
    { name: 'a foreign CA while revocation is checked', change: await issued(trusts[other].ca), hasCrl: true, refusal: [tls, untrusted] },
    { name: 'a certificate for another host', change: await issued(ca, { hosts: ['other.example'] }), refusal: [tls, /not (for|name) 127\.0\.0\.1/] },
    { name: 'a certificate only for accepting connections', change: await issued(ca, { usage: ['server'] }), refusal: [tls, /key usage/] },
    { name: 'a disabled TLS version', change: { tls: { ca: ca.cert, maxVersion: 'TLSv1.2' } }, refusal: [tls, /no TLS version in common/] },
    { name: 'a wrong password', change: { user: { ...users[role], password: 'guess' } }, refusal: wrongLogin },
    { name: 'an unknown user with an empty password', change: { user: { username: 'nobody', password: '' } }, refusal: wrongLogin },
    { name: `the password of a ${other}`, change: { user: users[other] }, refusal: wrongLogin },
    { name: 'a replayed SASL response', change: ({ response }) => ({ response }), refusal: [sasl, /replayed/] },
    { name: 'a SASL response for another service', change: { digestUri: digestUris[other] }, refusal: [sasl, /not for the service/] },
  ]
}

const clientAttempts: readonly Attempt[] = [
  ...(await attemptsOnEveryPort('client')),
  { name: 'no SASL', change: { user: undefined }, refusal: ['AUTH_REQUIRED', /sasl/i] },
  {
    name: "another client's session ID without its password",
    change: ({ session }) => ({ session: { ...session!, passwd: new Uint8Array(16) } }),
    refusal: ['SESSION_REFUSED', /password is wrong/],
  },
  {
    name: 'a trusted certificate that the ACL does not name',
    change: await issued(trusts.client.ca, { name: 'other' }),
    refusal: 'NoAuth',
  },
  {
    name: 'a subject that only contains the one in the ACL',
    change: await issued(trusts.client.ca, { name: 'CN=app,O=Other' }),
    refusal: 'NoAuth',
  },
]

const peerAttempts: readonly Attempt[] = [
  ...(await attemptsOnEveryPort('peer')),
  {
    name: 'no SASL',
    change: { user: undefined },
    refusal: ['PEER_SASL_REFUSED', /did not attempt SASL/],
  },
  {
    name: "a client's certificate from the trusted CA",
    change: await issued(trusts.peer.ca, { usage: ['client'] }),
    refusal: ['PEER_TLS_FAILED', /is a client certificate/],
  },
  {
    name: "a peer that claims another's ID",
    control: {
      localAddress: '127.0.0.4',
      ...(await issued(trusts.peer.ca, { hosts: ['127.0.0.4', '127.0.0.1'] })),
    },
    change: await issued(trusts.peer.ca, { hosts: ['127.0.0.4'] }),
    refusal: ['PEER_IDENTITY_REFUSED', /server 3/],
  },
]

async function assertRefused(port: PortName, attempt: Attempt): Promise<void> {
  const { change, control, hasCrl = false, refusal } = attempt
  const trust = (role: Role): Trust => (hasCrl ? trusts[role] : { ...trusts[role], crl: undefined })
  const valid = { ...(await validCredentials(port === 'client' ? 'client' : 'peer')), ...control }
  await withSecuredEnsemble(
    root,
    { client: trust('client'), peer: trust('peer') },
    async (target) => {
      const earlier = new Visitor(target, port, valid)
      assert.equal(await earlier.visit(), 'served')
      const from = target.lines.length
      const invalid = { ...valid, ...(typeof change === 'function' ? change(earlier) : change) }
      const outcome = await new Visitor(target, port, invalid).visit()
      assert.equal(outcome, refusal === 'NoAuth' ? refusal : 'disconnected')
      if (refusal !== 'NoAuth') {
        const [code, reason] = refusal
        const explain = (): string => JSON.stringify(target.lines.slice(from))
        const line = await eventually({ what: code, timeoutMs: 10_000, explain }, () =>
          target.lines.slice(from).find((each) => each.code === code),
        )
        assert.match(line.message, reason)
      }
      assert.equal(await new Visitor(target, port, valid).visit(), 'served')
      assert.doesNotMatch(JSON.stringify(target.lines), /password of the|PRIVATE KEY/)
      assert.equal(target.lines.filter(({ code }) => code === 'TERM_STARTED').length, 1)
    },
  )
}

for (const port of ['client', 'election', 'quorum'] as const) {
  describe(`the ${port} port refuses`, { concurrency: 3 }, () => {
    for (const attempt of port === 'client' ? clientAttempts : peerAttempts)
      it(attempt.name, { timeout: 60_000 }, () => assertRefused(port, attempt))
  })
}
