import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveConfig, type ServerConfig } from '../src/server-config.ts'

function configOf(keys: Readonly<Record<string, string>>): ServerConfig {
  const all = { 'quorate.join': 'a:1', 'quorate.joinSecretFile': 'secret', ...keys }
  const flags = Object.entries(all).map(([name, value]) => ({ name, value, origin: '--set' }))
  return resolveConfig({ file: undefined, flags, readFile: () => undefined }).config
}

test('a server that joins needs no zoo.cfg, and clients still cannot reconfigure', () => {
  const config = configOf({ 'quorate.join': 'a, b:2182,[::1]:3', 'quorate.advertise': 'zk4' })
  assert.deepEqual(config.join?.enrolment?.seeds, [
    { host: 'a', port: 2181 },
    { host: 'b', port: 2182 },
    { host: '::1', port: 3 },
  ])
  assert.equal(config.join.enrolment.line, 'zk4:2888:3888:observer;0.0.0.0:2181')
  assert.deepEqual([config.reconfigEnabled, config.ensemble?.zab.reconfigEnabled], [false, true])
})

test('without zoo.cfg, the client port stays on loopback only if the advertised host does', () => {
  const addresses = ['127.0.0.1:1:2', 'zk4'].map(
    (host) => configOf({ 'quorate.advertise': host }).clientAddress,
  )
  assert.deepEqual(addresses, ['127.0.0.1', undefined])
})

test('an IPv6 address can be advertised with or without brackets and ports', () => {
  const lines = ['fd00::1:2', '[fd00::1:2]', '[fd00::1:2]:2888:3888'].map(
    (host) => configOf({ 'quorate.advertise': host }).join?.enrolment?.line,
  )
  assert.equal(new Set(lines).size, 1)
})

test('settings that cannot work are refused', () => {
  const cases = [
    ['quorate.join', 'a:x', 'CONFIG_VALUE_INVALID'],
    ['quorate.join', ',', 'CONFIG_VALUE_INVALID'],
    ['quorate.advertise', '0.0.0.0', 'CONFIG_VALUE_INVALID'],
    ['quorate.advertise', 'zk4:2888', 'CONFIG_VALUE_INVALID'],
    ['quorate.advertise', 'zk4:1:1', 'CONFIG_VALUE_INVALID'],
    ['clientPort', '0', 'CONFIG_CONTRADICTION'],
    ['server.1', 'a:2888:3888', 'CONFIG_CONTRADICTION'],
  ] as const
  for (const [name, value, code] of cases)
    assert.throws(() => configOf({ [name]: value }), { code }, `${name}=${value}`)
  const flags = [{ name: 'quorate.bootstrap', value: 'true', origin: '--bootstrap' }]
  assert.throws(() => resolveConfig({ file: undefined, flags }), /needs a credential/)
})
