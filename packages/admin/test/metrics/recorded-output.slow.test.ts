/**
 * `/metrics`, `mntr` and the OpenAPI document still have everything that was recorded. Additions need no new recording. After a deliberate
 * change, run this file with `RECORD_OUTPUT=true`, and review the diff of the fixture.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { startEnsemble } from '@quorate/testkit'
import { startAdmin } from '../../src/start-admin.ts'
import { send, startAdminServer } from '../admin-fixture.ts'
import { serverMetrics } from '../../../../harness/four-letter-words.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'

interface Monitored {
  readonly port: number
  readonly adminUrl: string | undefined
}

const fixture = new URL('fixtures/recorded-output.json', import.meta.url)
/** Each line of output, with the kinds of server that have it. */
const recorded: Record<string, string> = JSON.parse(readFileSync(fixture, 'utf8'))
/** Some metrics appear only after the first samples of the load. */
const settleMs = 10_000
/** These labels differ between builds or runs. */
const variableLabels = /\b(version|commit|server_id|follower|member)="[^"]*"/g

function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12)
}

/** The types and series without their values. Help texts are in the generated reference. */
async function metricLines({ adminUrl }: Monitored): Promise<string[]> {
  const { text } = await send(`${adminUrl}/metrics`)
  const types = text.match(/(?<=^# )TYPE .*/gm)!
  const series = text.match(/^[a-z].*(?= \S+$)/gm)!
  return [...types, ...series.map((name) => name.replace(variableLabels, '$1'))]
}

/** Each name, with the form of its value. */
async function mntrLines({ port }: Monitored): Promise<string[]> {
  return Array.from(await serverMetrics(port), ([name, value]) => {
    if (/^-?\d+$/.test(value)) return `mntr ${name} integer`
    return `mntr ${name} ${/^\d+\.\d+$/.test(value) ? 'decimal' : 'text'}`
  })
}

async function openApiLines({ adminUrl }: Monitored): Promise<string[]> {
  const { paths, components } = (await send(`${adminUrl}/v1/openapi.json`)).json as Record<
    'paths' | 'components',
    Record<string, object>
  >
  return Object.entries({ ...paths, ...components }).flatMap(([parent, children]) =>
    Object.entries(children).map(([name, part]) => `OpenAPI ${parent} ${name} ${digestOf(part)}`),
  )
}

async function outputOf(server: Monitored): Promise<string[]> {
  const parts = await Promise.all([metricLines(server), mntrLines(server), openApiLines(server)])
  return parts.flat()
}

function record(kind: string, lines: ReadonlySet<string>): void {
  for (const line of new Set([...Object.keys(recorded), ...lines])) {
    const others = recorded[line]?.split(' ').filter((other) => other !== kind) ?? []
    recorded[line] = [...others, ...(lines.has(line) ? [kind] : [])].toSorted().join(' ')
    if (recorded[line] === '') delete recorded[line]
  }
  const sorted = Object.entries(recorded).toSorted(([a], [b]) => (a < b ? -1 : 1))
  writeFileSync(fixture, `${JSON.stringify(Object.fromEntries(sorted), null, 2)}\n`)
}

async function checkOutput(kind: string, read: () => Promise<Iterable<string>>): Promise<void> {
  if (process.env['RECORD_OUTPUT'] === 'true') {
    await delay(settleMs)
    record(kind, new Set(await read()))
  }
  const expected = Object.keys(recorded).filter((line) => recorded[line].split(' ').includes(kind))
  assert.ok(expected.length > 20, `the output of a ${kind} server is recorded`)
  const endMs = performance.now() + 3 * settleMs
  let missing = expected
  while (missing.length > 0 && performance.now() < endMs) {
    const lines = new Set(await read())
    missing = expected.filter((line) => !lines.has(line))
  }
  assert.deepEqual(missing, [])
}

it('keeps the output of a loading and a standalone server with RocksDB and backups', async (t) => {
  const lines = [
    `dataDir=${scratchDirectory('data')}`,
    'clientPort=0',
    'clientPortAddress=127.0.0.1',
    'admin.serverPort=0',
    'admin.serverAddress=127.0.0.1',
    '4lw.commands.whitelist=mntr',
    'quorate.admin.requestsPerSecond=0',
    'quorate.storage=rocksdb',
    `quorate.backup.dir=${scratchDirectory('backups')}`,
  ]
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text: lines.join('\n') } })
  const log = new LineLog()
  const admin = await startAdmin({ config, log })
  t.after(() => admin.stop())
  await checkOutput('loading', () => metricLines({ port: 0, adminUrl: admin.url }))
  const server = await startServer({ config, log })
  t.after(() => server.stop())
  admin.attach(server)
  const monitored = { port: server.port, adminUrl: admin.url }
  await checkOutput('standalone', () => outputOf(monitored))
})

it('keeps the output of the members of an ensemble with autopilot and autoscaling', async () => {
  const settings = {
    'quorate.admin.requestsPerSecond': 0,
    reconfigEnabled: 'true',
    'quorate.autopilot': 'true',
    'quorate.autoscale.observers': '0..2',
  }
  await using ensemble = await startEnsemble(3, { admin: true, settings })
  await (await ensemble.client()).create('/node')
  const leader = await ensemble.leader()
  const follower = ensemble.members.find((member) => member !== leader)!
  await checkOutput('leader', () => outputOf(leader))
  await checkOutput('follower', () => outputOf(follower))
})

it('keeps the output of a partitioned server', async () => {
  await using server = await startAdminServer({
    'quorate.partitions': '/t/*',
    'quorate.partitions.groups': 1,
    'quorate.partitions.threads': 'true',
  })
  await (await server.client()).create('/t')
  await checkOutput('partitioned', () => outputOf(server))
})
