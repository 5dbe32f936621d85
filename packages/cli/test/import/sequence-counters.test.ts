/** The sequence counters of imported nodes, above and within the units of a partitioned server. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, it } from 'node:test'
import { openAcl, Perms } from '@quorate/client'
import { startServer } from '@quorate/testkit'
import { quorate } from '../../src/commands.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const file = join(scratchFolder(), 'export.json')
const server = await startServer({
  settings: { 'quorate.partitions': '/units/*', 'quorate.partitions.groups': 2 },
})
const zk = await server.client()
after(() => server.close())

const run = (...args: string[]) => runTool(quorate, [...args, '--server', server.connectString])

/** @returns the warnings and errors */
async function imported(
  version: number,
  entries: { path: string; sequence?: number }[],
  ...args: string[]
): Promise<string> {
  const nodes = entries.map((entry) => ({ ...entry, data: '' }))
  writeFileSync(
    file,
    JSON.stringify({ format: 'quorate-export', version, root: nodes[0].path, nodes }),
  )
  const { code, notices } = await run('import', file, '--existing', 'skip', ...args)
  assert.equal(code, notices.join().includes('IMPORT_INCOMPLETE') ? 1 : 0, notices.join())
  return notices.join()
}

async function nextIn(path: string): Promise<number> {
  const created = await zk.create(`${path}/job-`, '', { sequential: true })
  await zk.delete(created)
  return Number(created.slice(-10))
}

it('exports no counter for a root that has had no children', async () => {
  assert.doesNotMatch((await run('export', '/')).output, /sequence/)
})

for (const path of ['/units', '/units/a', '/units/a/b'])
  it(`keeps the large counter of the emptied queue ${path}`, async () => {
    assert.equal(await imported(2, [{ path, sequence: 2_000_000_000 }]), '')
    assert.equal(await nextIn(path), 2_000_000_000)
    assert.match((await run('export', path)).output, /"sequence":2000000001,/)
    assert.deepEqual(await zk.children(path), [])
  })

for (const [at, [version, name, next]] of (
  [
    [1, 'job-0000000041', 42],
    [1, 'host70000000041', 42],
    [1, 'host70012345678', 12_345_679],
    [1, 'job-0150000000', 150_000_001],
    [1, 'at-1790098765432', 1],
    [2, 'at-1790098765432', 1],
    [1, 'id-9999999999', 1],
    [1, 'at-1791234567890', 1],
    [2, 'job-0000000041', 42],
    [2, 'at-1791234567', 1],
  ] as const
).entries())
  it(`continues at ${next} after ${name} in a file of version ${version}`, async () => {
    assert.equal(await imported(version, [{ path: `/q${at}` }, { path: `/q${at}/${name}` }]), '')
    assert.equal(await nextIn(`/q${at}`), next)
  })

for (const [at, [names, next]] of (
  [
    [['run-1798675200'], 1],
    [['tel-0912345678'], 1],
    [['1798675200', '1798675201'], 2],
    [['hour-2026123114', 'job-0000000041'], 42],
  ] as const
).entries())
  it(`does not mistake ${names[0]} for a sequential node, unless the file is given a counter`, async () => {
    const path = `/times${at}`
    const children = names.map((name) => ({ path: `${path}/${name}` }))
    assert.match(await imported(1, [{ path }, ...children]), new RegExp(`${names[0]} .*"sequence"`))
    assert.equal(await nextIn(path), next)
    assert.equal(await imported(1, [{ path, sequence: 2_100_000_000 }, ...children]), '')
    assert.equal(await nextIn(path), 2_100_000_000)
  })

it('passes the items of a queue whose numbers have outgrown their padding', async () => {
  const paths = ['/old', '/old/job-1000000000', '/old/job-1000000007', '/old/job-0999999999']
  assert.equal(
    await imported(
      1,
      paths.map((path) => ({ path })),
    ),
    '',
  )
  assert.equal(await nextIn('/old'), 1_000_000_008)
})

it('prefers the counter in the file to a distant number in a name', async () => {
  await imported(2, [{ path: '/stated', sequence: 7 }, { path: '/stated/invoice-0098765432' }])
  assert.equal(await nextIn('/stated'), 7)
})

it('leaves the counter above an imported root whose name is a time', async () => {
  for (const time of ['1798675200', '1790098765432'])
    await imported(1, [{ path: `/above/${time}` }])
  assert.equal(await nextIn('/above'), 2)
})

it('raises the counter above a single imported item, and never lowers it', async () => {
  await imported(1, [{ path: '/single/job-0000000009' }])
  await imported(2, [{ path: '/single', sequence: 5 }])
  assert.equal(await nextIn('/single'), 10)
})

it('treats a marker with a lower or invalid number as an ordinary child', async () => {
  await imported(2, [{ path: '/marked', sequence: 10 }])
  for (const digits of ['0000000002', '2147483648', '00000001e3', '100'])
    await zk.create(`/marked/.quorate-sequence-${digits}`, '')
  assert.equal(await nextIn('/marked'), 14)
})

it('raises a counter one by one without ADMIN, up to --sequence-steps', async () => {
  await zk.create('/steps', '', { acl: [{ ...openAcl[0], perms: Perms.all & ~Perms.admin }] })
  const nodes = [{ path: '/steps', sequence: 600 }]
  assert.match(
    await imported(2, nodes, '--sequence-steps', '9'),
    /--sequence-steps 599.*INCOMPLETE/,
  )
  assert.equal(await imported(2, nodes), '')
  assert.equal(await nextIn('/steps'), 600)
})

it('fails if an ACL keeps a counter low, unless the counter is guessed or waived', async () => {
  await zk.create('/closed', '', { acl: [{ ...openAcl[0], perms: Perms.read }] })
  const nodes = [{ path: '/closed', sequence: 5 }]
  assert.match(await imported(2, nodes), /counter of \/closed.*NoAuth.*INCOMPLETE/)
  assert.match(await imported(2, nodes, '--sequence-steps', '0'), /NoAuth(?!.*INCOMPLETE)/)
  assert.match(await imported(1, nodes), /NoAuth(?!.*INCOMPLETE)/)
})
