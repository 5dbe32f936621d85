import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { parseConnectString } from '../../src/connection/connect-string.ts'
import { ZooKeeper } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'

it('reads servers, ports and a chroot', () => {
  assert.deepEqual(parseConnectString('a:1, b,[::1]:3,[fe80::1]/app/x'), {
    servers: [
      { host: 'a', port: 1 },
      { host: 'b', port: 2181 },
      { host: '::1', port: 3 },
      { host: 'fe80::1', port: 2181 },
    ],
    chroot: '/app/x',
  })
})

it('takes a lone slash for no chroot', () => {
  assert.equal(parseConnectString('a/').chroot, '')
})

for (const text of [
  '',
  '/',
  'a:0',
  'a:65536',
  'a:b',
  '::1',
  'a:1/x/',
  'a//x',
  'a:1:2',
  'localhost;2181',
  'a b:1',
  '${ZK}:1',
  '[zk]:1',
  'dns-srv://',
  'dns-srv:///x',
  'dns-srv://a:2181',
  'dns-srv://a,b',
  'dns-srv://a..b',
  'dns-srv://a/x/',
  'DNS-SRV://a',
  'a,dns-srv://b',
]) {
  it(`refuses ${JSON.stringify(text)} and says how to write it`, () => {
    assert.throws(() => parseConnectString(text), {
      code: 'BadArguments',
      message: /Use the form host1:2181,host2:2181\/chroot/,
    })
  })
}

function warningsOf(text: string): string {
  let warnings = ''
  const warn = ({ message }: Error): void => void (warnings += message)
  void new ZooKeeper(text, {}, Object.assign(new FakeWorld(), { warn }))
  return warnings
}

it('warns if servers follow the chroot, and only then', () => {
  const hosts = fc.array(fc.constantFrom('a', ' b:1', '10.0.0.1', '[::1]:2'), { minLength: 2 })
  fc.assert(
    fc.property(hosts, fc.constantFrom('/app', '/a.b/c:1', '/a,b'), (servers, chroot) => {
      assert.match(warningsOf(servers.map((server) => server + chroot).join()), /chroot once/)
      assert.equal(warningsOf(servers.join() + chroot), '')
    }),
  )
  assert.match(warningsOf('a:1/app,b:1'), /has the chroot "\/app,b:1"/)
})

it('takes names of any script', () => {
  assert.equal(
    parseConnectString('zoo_1.bücher.example:1').servers[0]?.host,
    'zoo_1.bücher.example',
  )
})

it('says what is no text at all', () => {
  assert.throws(() => parseConnectString(undefined as unknown as string), {
    code: 'BadArguments',
    message: /is undefined. Check for an unset environment variable/,
  })
})

it('reads the name and the chroot of any dns-srv:// string', () => {
  const name = fc.stringMatching(/^[\wü-]{1,8}(\.[\wü-]{1,8}){0,3}\.?$/)
  const path = fc.stringMatching(/^(\/[\w:,-]{1,8}){0,3}$/)
  fc.assert(
    fc.property(name, path, (srvName, chroot) => {
      const parsed = parseConnectString(`dns-srv://${srvName}${chroot}`)
      assert.deepEqual(parsed, { servers: [], srvName, chroot })
    }),
  )
})

it('finds either servers or an SRV name in any text, or refuses it', () => {
  const part = fc.constantFrom('dns-srv://', 'a', '_b', '.', ':', '1', ',', '/', ' ', '[::1]')
  fc.assert(
    fc.property(fc.string({ unit: part, maxLength: 6 }), (text) => {
      let parsed
      try {
        parsed = parseConnectString(text)
      } catch (error) {
        assert.equal((error as { code?: string }).code, 'BadArguments')
        return
      }
      assert.equal(parsed.servers.length === 0, text.startsWith('dns-srv://'))
      assert.equal(parsed.srvName !== undefined, text.startsWith('dns-srv://'))
    }),
    { numRuns: 500 },
  )
})

it('does not show the password of a refused connect string', () => {
  const logins = ['shop:plum', 'shop:plum/tree', 'shop:plum,tree', 'shop:plum@tree']
  for (const scheme of ['', 'zk://', 'dns-srv://'])
    for (const login of logins)
      assert.throws(
        () => parseConnectString(`${scheme}${login}@host:2181/app`),
        ({ message }: Error) =>
          message.includes('"***@host:2181/app"') && !/plum|tree/.test(message),
      )
})

it('accepts a chroot that contains an at sign', () => {
  assert.equal(parseConnectString('host:2181/ann@example').chroot, '/ann@example')
})
