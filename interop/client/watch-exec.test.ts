/** `quorate watch --exec` as a process, against Quorate and Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { Perms, ZooKeeper } from '@quorate/client'
import { ChildProgram } from '../../harness/child-program.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { serversOfEitherKind } from '../../harness/servers-under-test.ts'
import { until } from '../../harness/wait.ts'

interface Node {
  readonly value?: string | null
  readonly children: Readonly<Record<string, Node>>
}

const directory = scratchDirectory('watch-exec')
const unreadable = [{ perms: Perms.delete, id: { scheme: 'world', id: 'anyone' } }]

function watch(server: ServerProcess, words: string, script = 'cat'): Promise<ChildProgram> {
  const args = ['watch', ...words.split(' '), '--server', server.address, '--exec', '--']
  const command = quorate.prefix[0]!
  return ChildProgram.start({ command, args: [...args, 'sh', '-c', script], directory })
}

/** The input of each run of a script that prints it. */
function statesOf({ output }: ChildProgram): readonly Node[] {
  return [...output.matchAll(/^\{"path".*\n/gm)].map(([line]) => JSON.parse(line) as Node)
}

function awaitValue(watcher: ChildProgram, value: string): Promise<void> {
  const explain = (): string => watcher.logTail()
  return until(() => statesOf(watcher).at(-1)?.value === value, { explain })
}

for (const kind of serversOfEitherKind)
  describe(`watch --exec against ${kind.name}`, { timeout: 240_000, concurrency: 3 }, () => {
    let server: ServerProcess
    let zk: ZooKeeper
    const fileOf = (name: string): string => join(directory, `${server.kind}-${name}`)
    before(async () => {
      server = await kind.start()
      zk = new ZooKeeper(server.address)
    })
    after(async () => {
      await zk.close()
      await server.dispose()
    })

    it('passes the whole subtree as data', async () => {
      const text = '\uFEFF$(touch x) "é"\r\n'
      await zk.create('/data/__proto__/$(id)', text, { createParents: true })
      await zk.create('/data/binary', Uint8Array.of(0, 255), { codec: 'bytes' })
      await Promise.all([zk.set('/data', 'root'), zk.set('/data/__proto__', '')])
      await using watcher = await watch(server, '/data --count 1')
      assert.equal((await watcher.exited).code, 0)
      const leaf = { path: '/data/__proto__/$(id)', value: text, children: {} }
      const children = Object.fromEntries([
        ['__proto__', { path: '/data/__proto__', value: '', children: { '$(id)': leaf } }],
        ['binary', { path: '/data/binary', valueBase64: 'AP8=', children: {} }],
      ])
      assert.deepEqual(statesOf(watcher), [{ path: '/data', value: 'root', children }])
    })

    it('runs for a missing node, and again when it appears and disappears', async () => {
      await using watcher = await watch(server, '/later')
      await watcher.awaitOutput(/"exists":false/)
      assert.match(watcher.errors, /does not exist yet/)
      await zk.create('/later', 'here')
      await awaitValue(watcher, 'here')
      await zk.delete('/later')
      await until(() => statesOf(watcher).length === 3)
      assert.deepEqual(statesOf(watcher)[2], statesOf(watcher)[0])
    })

    it('runs once for a burst, and not for a write that changes nothing', async () => {
      await zk.create('/burst', 'first')
      await using watcher = await watch(server, '/burst --settle 2s')
      await awaitValue(watcher, 'first')
      await zk.set('/burst', 'first')
      await Promise.all(Array.from({ length: 200 }, (_, n) => zk.set('/burst', String(n))))
      await awaitValue(watcher, '199')
      assert.equal(statesOf(watcher).length, 2)
    })

    it('starts no run beside another, and ends with the latest state', async () => {
      const gate = fileOf('gate')
      await zk.create('/slow', '0')
      const script = `cat; until [ -e ${gate} ]; do sleep 0.05; done; echo ended`
      await using watcher = await watch(server, '/slow --settle 0', script)
      await using witness = await watch(server, '/slow --settle 0')
      await awaitValue(watcher, '0')
      for (const value of ['1', '2', '3']) {
        await zk.set('/slow', value)
        await awaitValue(witness, value)
      }
      assert.equal(statesOf(watcher).length, 1)
      writeFileSync(gate, '')
      await awaitValue(watcher, '3')
      assert.match(watcher.output, /^\{.*\nended\n\{/)
    })

    it('never shows half of a transaction', async () => {
      for (const path of ['/pair', '/pair/a', '/pair/b']) await zk.create(path, '0')
      await using watcher = await watch(server, '/pair --settle 0')
      await awaitValue(watcher, '0')
      for (let n = 1; n <= 100; n++) {
        const value = String(n)
        await zk
          .transaction()
          .set('/pair/a', value)
          .set('/pair', value)
          .set('/pair/b', value)
          .commit()
        if (n % 10 === 0) await awaitValue(watcher, value)
      }
      for (const { children } of statesOf(watcher))
        assert.equal(children['a']!.value, children['b']!.value)
    })

    it('repeats a run that fails or hangs', async () => {
      const count = fileOf('count')
      const script = `echo >> ${count}; case $(wc -l < ${count}) in 1) exit 3;; 2) sleep 100;; esac`
      await using watcher = await watch(server, '/none --count 1 --time-limit 3s --json', script)
      assert.equal((await watcher.exited).code, 0)
      assert.deepEqual(watcher.output.match(/(?<="exitCode":)\w+/g), ['3', 'null', '0'])
      assert.match(watcher.errors, /exited with 3[^]*exceeded --time-limit/)
    })

    it('runs again for the state that it had applied before a failed run', async () => {
      await zk.create('/back', 'good')
      await using watcher = await watch(server, '/back', `awk '{ print } /bad/ { exit 1 }'`)
      for (const value of ['good', 'bad', 'good']) {
        await zk.set('/back', value)
        await awaitValue(watcher, value)
      }
    })

    it('refuses a subtree with an unreadable node, unless it may leave that out', async () => {
      await zk.create('/part/open', 'a', { createParents: true })
      await zk.create('/part/secret', 'b', { acl: unreadable })
      await using refused = await watch(server, '/part')
      assert.equal((await refused.exited).code, 102)
      assert.match(refused.errors, /\/part\/secret.*--skip-unreadable/)
      assert.equal(refused.output, '')
      await using skipping = await watch(server, '/part --skip-unreadable --count 1')
      await skipping.exited
      assert.deepEqual(Object.keys(statesOf(skipping)[0]!.children), ['open'])
    })

    it('stops a running command at SIGTERM', async () => {
      const stopped = fileOf('stopped')
      const script = `trap 'echo term > ${stopped}; exit' TERM; echo started; sleep 100 & wait`
      await using watcher = await watch(server, '/none', script)
      await watcher.awaitOutput(/started/)
      watcher.signal('SIGTERM')
      assert.equal((await watcher.exited).code, 0)
      assert.equal(readFileSync(stopped, 'utf8'), 'term\n')
    })

    it('gives no empty or partial subtree through an outage, in which it can be stopped', async () => {
      await using own = await kind.start({ configuration: ['maxSessionTimeout=4000'] })
      await using witness = new ZooKeeper(own.address, { onExpired: 'end' })
      await witness.create('/big', 'before')
      await Promise.all(Array.from({ length: 2_000 }, (_, n) => witness.create(`/big/${n}`, '')))
      await using watcher = await watch(own, '/big --settle 0')
      await using stopped = await watch(own, '/big')
      await Promise.all([awaitValue(watcher, 'before'), awaitValue(stopped, 'before')])

      await own.kill()
      await until(() => stopped.errors.includes('connection was lost'))
      stopped.signal('SIGTERM')
      assert.equal((await stopped.exited).code, 0)
      await until(() => witness.state === 'expired')
      await own.start()
      await own.awaitServing()
      await using writer = new ZooKeeper(own.address)
      await writer.set('/big', 'after')

      await awaitValue(watcher, 'after')
      const counts = statesOf(watcher).map(({ children }) => Object.keys(children).length)
      assert.deepEqual(counts, [2_000, 2_000])
    })
  })
