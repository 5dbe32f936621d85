/** `quorate watch` and `quorate history` in this process, on a server that keeps a history of changes. */
import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { startServer } from '@quorate/testkit'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'
import { until } from '../../../../harness/wait.ts'
import { quorate } from '../../src/commands.ts'
import { jsonLines, runTool, type ToolRun } from '../tool-run.ts'

const timeout = 60_000
const server = await startServer()
const zk = await server.client()
after(() => server.close())

function run(line: string): Promise<ToolRun> {
  return runTool(quorate, [...line.split(' '), '--server', server.connectString])
}

/** Runs each step once the command has printed the given number of lines. */
async function watched(
  line: string,
  steps: readonly (readonly [lineCount: number, step: () => unknown])[],
): Promise<string> {
  const lines: string[] = []
  const output = { line: (text: string) => lines.push(text), notice() {}, flush() {} }
  const exited = quorate(line.split(' '), output)
  for (const [count, step] of steps) {
    await until(() => lines.length >= count)
    await step()
  }
  assert.equal(await exited, 0)
  return lines.join('\n')
}

describe('quorate watch', { timeout }, () => {
  it('misses nothing when its connection is lost, and resumes from the cursor of any line', async (context) => {
    await zk.create('/app/a', 'old', { createParents: true })
    const proxy = await TcpProxy.start(server.port)
    context.after(() => proxy.close())
    const lines = jsonLines(
      await watched(`watch /app -r --initial --json --count 3 --server ${proxy.address}`, [
        [3, () => zk.set('/app/a', Uint8Array.of(255), { codec: 'bytes' })],
        [4, () => proxy.cut()],
        [4, () => zk.transaction().delete('/app/a').create('/app/b', 'new').commit()],
      ]),
    )
    assert.deepEqual(
      lines.map((line) => [
        line['type'],
        line['path'],
        line['value'] ?? line['valueBase64'],
        line['version'],
      ]),
      [
        ['initial', '/app', '', 0],
        ['initial', '/app/a', 'old', 0],
        ['ready', '/app', undefined, undefined],
        ['changed', '/app/a', '/w==', 1],
        ['deleted', '/app/a', undefined, 1],
        ['created', '/app/b', 'new', 0],
      ],
    )
    const resumed = await run(`watch /app -r --json --count 1 --from ${String(lines[4]['cursor'])}`)
    assert.deepEqual(jsonLines(resumed.output), lines.slice(5))
  })

  it('reports the children of a single node by their parent, and escapes values', async () => {
    const output = await watched(
      `watch /one --progress --count 3 --server ${server.connectString}`,
      [
        [1, () => zk.create('/one', '\u001B[2J')],
        [1, () => zk.create('/one/child', '')],
        [1, () => zk.set('/one/child', 'hidden')],
        [1, () => zk.set('/one', 'two\nlines')],
      ],
    )
    assert.match(output, /^progress\t\/one\tc[\w-]+\n/)
    assert.equal(
      output.replaceAll(/^progress.*\n/gm, ''),
      'created\t/one\t\\u001b[2J\nchildren\t/one\nchanged\t/one\ttwo\\nlines',
    )
  })

  it('prints the initial line of a single node only once no change of its children can be missed', async () => {
    await zk.create('/wide', 'top')
    // The first child fills a page, so the listing has yet to reach the second one when the node itself arrives.
    await zk.create('/wide/a', 'x'.repeat(300_000))
    await zk.create('/wide/b', '')
    const [initial, ready, children] = jsonLines(
      await watched(`watch /wide --initial --json --count 1 --server ${server.connectString}`, [
        [2, () => zk.delete('/wide/b')],
      ]),
    )
    assert.deepEqual(
      [initial['type'], initial['value'], ready['type'], children['type']],
      ['initial', 'top', 'ready', 'children'],
    )
    await zk.set('/wide', 'later')
    const resumed = await run(`watch /wide --json --count 1 --from ${String(initial['cursor'])}`)
    assert.deepEqual(jsonLines(resumed.output), [children])
  })

  it('has its own exit code for a cursor that it cannot use', async () => {
    const { code, output, notices } = await run('watch /app --from cut')
    assert.deepEqual([code, output], [122, ''])
    assert.match(notices.join(), /"cut" is not a valid cursor.*\(CursorInvalid\)/)
  })
})

describe('quorate history', { timeout }, () => {
  it('lists changes with their writers, and says where the history begins', async () => {
    await zk.create('/listed', '\u001B[2J')
    await zk.set('/listed', 'x'.repeat(1000))
    await zk.delete('/listed')
    const { output } = await run('history /listed')
    const rows = output.trimEnd().split('\n')
    const writer = String.raw`0x${zk.sessionId!.toString(16)} +127\.0\.0\.1\S* +\S+`
    assert.match(rows[0], /^TIME +ZXID +TYPE +VERSION +SESSION +ADDRESS +IDENTITY +VALUE$/)
    assert.match(rows[1], new RegExp(String.raw`^\d{4}-\S+Z +0x\w+ +deleted +1 +${writer} +-$`))
    assert.match(rows[2], /changed .* "x{80}"\.\.\. \(1000 bytes\)$/)
    assert.match(rows[3], /created .* "\\u001b\[2J"$/)
    assert.match(rows.slice(4).join(), /^The retained history begins after zxid 0x/)
    const never = await run('history /never --json')
    const [{ beginsAt }] = jsonLines(never.output)
    assert.match(JSON.stringify(beginsAt), /^\{"zxid":"0x\w+","timeMs":\d+\}$/)
    assert.equal(never.code, 101)
    const limited = jsonLines((await run('history /listed --json --limit 2')).output)
    assert.deepEqual(
      limited.map((line) => [line['value'], line['beginsAt'], line['hasMore']]),
      [
        [undefined, undefined, undefined],
        ['x'.repeat(1000), beginsAt, true],
      ],
    )
  })

  it('restores a value only to an existing node of the expected version', async () => {
    const { stat } = await zk.createWithStat('/restored', 'first')
    await zk.set('/restored', 'second')
    const restore = `history /restored --restore 0x${stat.czxid.toString(16)}`
    assert.equal((await run(`${restore} --if-version 0`)).code, 103)
    assert.match((await run('history /restored --restore 0x7777')).notices[0], /VALUE_NOT_RETAINED/)
    assert.equal(await zk.get('/restored'), 'second')
    assert.match((await run(restore)).output, /^Restored .* as version 2\.\n$/)
    assert.equal(await zk.get('/restored'), 'first')
    await zk.delete('/restored')
    assert.equal((await run(restore)).code, 101)
  })

  it('says how to undo a deletion, and creates the node with its value and the given ACL', async () => {
    await zk.create('/undone', 'first')
    await zk.transaction().set('/undone', 'last').delete('/undone').commit()
    const [advice] = /--restore 0x\w+ --acl/.exec((await run('history /undone')).output)!
    const restore = `history /undone ${advice} world:anyone:ra`
    assert.match((await run(restore)).output, /^Restored .* as version 1\.\n$/)
    assert.equal(await zk.get('/undone'), 'last')
    await assert.rejects(zk.set('/undone', ''), { code: 'NoAuth' })
    assert.equal((await run(restore)).code, 110)
  })

  it('does not make an ephemeral node permanent', async () => {
    const { stat } = await zk.createWithStat('/member', 'up', { ephemeral: true })
    await zk.delete('/member')
    assert.doesNotMatch((await run('history /member')).output, /--restore/)
    const { code, notices } = await run(
      `history /member --restore 0x${stat.czxid.toString(16)} --acl world:anyone:r`,
    )
    assert.match(notices.join(), /was ephemeral/)
    assert.deepEqual([code, await zk.exists('/member')], [101, null])
  })
})
