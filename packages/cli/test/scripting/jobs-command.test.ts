import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { Perms } from '@quorate/client'
import { startServer } from '@quorate/testkit'
import { quorate } from '../../src/commands.ts'
import { jsonLines, runTool, type ToolRun } from '../tool-run.ts'

const server = await startServer({
  settings: { 'quorate.partitions': '/jobs/*', 'quorate.partitions.groups': '2' },
})
after(() => server.close())

const zk = await server.client()
const failed = { key: 'b', id: 'web\u001B[2J\n', outcome: 'failed' }
const details = { startedAtMs: 86_400_000, durationMs: 1_500, attempts: 2, reason: 'exit code 3' }
const firings = [
  { key: 'a', id: 'old:1', outcome: 'unfinished', claim: 'x' },
  { ...failed, ...details, claim: 'y' },
]
for (const [name, value] of Object.entries({
  report: JSON.stringify({ version: 1, firings }),
  empty: '',
  invalid: '{',
  secret: '',
}))
  await zk.create(`/jobs/${name}/firings`, value, { createParents: true })
await zk.setAcl('/jobs/secret/firings', [
  { perms: Perms.write, id: { scheme: 'world', id: 'anyone' } },
])
await zk.create('/plain', '')

function jobs(...args: string[]): Promise<ToolRun> {
  return runTool(quorate, ['jobs', '--server', server.connectString, ...args])
}

function cells({ output }: ToolRun): string[] {
  return output.trimEnd().replaceAll(/ {2,}/g, '|').split('\n')
}

describe('quorate jobs', { timeout: 60_000 }, () => {
  const failedRow = String.raw`1970-01-02T00:00:00.000Z|web\u001b[2J\n|1.5 s|failed (exit code 3)|2|b`

  it("lists a job's firings newest first, and escapes their text", async () => {
    const run = await jobs('/jobs/report')
    assert.deepEqual(cells(run), [
      'STARTED|REPLICA|DURATION|OUTCOME|ATTEMPTS|KEY',
      failedRow,
      '-|old:1|-|unfinished|-|a',
    ])
    assert.equal(run.code, 0)
    assert.match(run.notices.join(), /or its process has died/)
  })

  it('lists the last firing of each job, by default in the whole tree', async () => {
    const run = await jobs()
    assert.deepEqual(cells(run).slice(1), [
      '/jobs/empty|-|-|-|(no firing yet)|-|-',
      '/jobs/invalid|-|-|-|(invalid record)|-|-',
      `/jobs/report|${failedRow}`,
      '/jobs/secret|-|-|-|(no permission)|-|-',
    ])
    assert.deepEqual([run.code, run.notices], [0, []])
  })

  it('prints one JSON object per row', async () => {
    assert.deepEqual(jsonLines((await jobs('/jobs', '--json')).output), [
      { path: '/jobs/empty', problem: null },
      { path: '/jobs/invalid', problem: 'invalid' },
      { path: '/jobs/report', ...failed, ...details },
      { path: '/jobs/secret', problem: 'denied' },
    ])
  })

  it('says that it has left out the children of a very wide node', async () => {
    await using wide = await startServer()
    const client = await wide.client()
    await client.create('/job/firings', '', { createParents: true })
    await client.create('/wide', '')
    const transaction = client.transaction()
    for (let i = 0; i <= 10_000; i++) transaction.create(`/wide/${i}`, '')
    await transaction.commit()
    const run = await runTool(quorate, ['jobs', '--server', wide.connectString])
    assert.match(run.output, /^\/job /m)
    assert.match(run.notices.join(), /there may be more jobs/)
  })

  for (const [path, code, message] of [
    ['/missing', 101, /\/missing does not exist/],
    ['/plain', 1, /\/plain is not a job.*JOB_NOT_FOUND/],
    ['/jobs/secret', 102, /Permission denied on \/jobs\/secret\/firings/],
    ['/jobs/invalid', 1, /\/jobs\/invalid\/firings does not hold the firings.*InvalidValue/],
  ] as const)
    it(`exits with ${code} for ${path}`, async () => {
      const run = await jobs(path)
      assert.deepEqual([run.code, run.output], [code, ''])
      assert.match(run.notices.join(), message)
    })
})
