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
    [1, 'job-1500000000', 1_500_000_001],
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
