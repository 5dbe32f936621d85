/** Scripts in the forms in which editors save them, large values and secrets, through the shell to a server. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { after, before, describe, it } from 'node:test'
import { startServer, type TestServer } from '@quorate/testkit'
import { shellSyntax } from '../../src/shell/launch-options.ts'
import { runScript } from '../../src/shell/line-reading.ts'
import { followWatch } from '../../src/shell/shell-command.ts'
import { Shell } from '../../src/shell/shell.ts'
import { parse } from '../tool-run.ts'

interface Result {
  readonly hasSucceeded: boolean
  readonly output: string
  readonly errors: string
}

async function runOn(server: TestServer, script: string | Buffer): Promise<Result> {
  let output = ''
  let errors = ''
  const sink = {
    line: (text: string) => void (output += `${text}\n`),
    print: (text: string) => void (output += text),
    notice: (text: string) => void (errors += `${text}\n`),
  }
  const shell = new Shell(parse(shellSyntax, ['-server', server.connectString]), sink, false)
  try {
    const input = Readable.from([Buffer.from(script)], { objectMode: false })
    const hasSucceeded = await runScript(shell, input)
    return { hasSucceeded, output, errors }
  } finally {
    await shell.close()
  }
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

let server: TestServer
before(async () => {
  server = await startServer({ settings: { 'jute.maxbuffer': 5_000_000 } })
})
after(() => server.close())

it('waits on a terminal for the event of a single command', async (t) => {
  const lines: string[] = []
  const add = (text: string): void => void lines.push(text)
  const options = parse(shellSyntax, ['--server', server.connectString])
  const shell = new Shell(options, { line: add, print: add, notice: add }, false)
  t.after(() => shell.close())
  await runOn(server, 'create /watched old')
  await shell.execute(['get', '-w', '/watched'])
  const printed = followWatch(shell, true).then((hasFired) => `${hasFired} ${lines.join('')}`)
  await runOn(server, 'set /watched new')
  assert.match(await printed, /^true old[^]*Waiting for the event[^]*NodeDataChanged/)
})

describe('a script', () => {
  const clean = 'create -e /a "café 日本"\nget /a\n'
  const forms: Readonly<Record<string, string | Buffer>> = {
    'CRLF line ends': clean.replaceAll('\n', '\r\n'),
    'CR line ends': clean.replaceAll('\n', '\r'),
    'no final newline': clean.trimEnd(),
    'blank lines and trailing blanks': `\n \t\n${clean.replaceAll('\n', ' \t\n\n')}`,
    comments: `#!/usr/bin/env quorate shell\n  # it's a comment\n${clean}#`,
    'a comment in Latin-1': Buffer.concat([Buffer.from('# café\n', 'latin1'), Buffer.from(clean)]),
    'a byte order mark': `\uFEFF${clean}`,
    'a byte order mark in each concatenated file': `\uFEFF${clean.replace('\n', '\n\uFEFF')}`,
    'a final Ctrl-Z': `${clean}\u001A`,
    'UTF-16LE': utf16(`\uFEFF${clean}`),
    'UTF-16BE': utf16(`\uFEFF${clean}`).swap16(),
    'UTF-16LE and no byte order mark': utf16(clean),
    'UTF-16BE and no byte order mark': utf16(clean).swap16(),
  }
  for (const [name, script] of Object.entries(forms))
    it(`with ${name} gives the result of a clean one`, async () => {
      assert.deepEqual(await runOn(server, script), {
        hasSucceeded: true,
        output: 'café 日本\n',
        errors: 'Created /a\n',
      })
    })

  it('in Latin-1 stores no damaged value, and names the line and the remedy', async () => {
    const result = await runOn(server, Buffer.from('\r\ncreate -e /a café\r\nget /a', 'latin1'))
    assert.equal(result.hasSucceeded, false)
    assert.match(
      result.errors,
      /^Line 2 is not valid UTF-8.*Save the script as UTF-8.*\nNode does not exist: \/a\n$/,
    )
  })

  it('with a no-break space after a command names that character', async () => {
    const { errors } = await runOn(server, 'get\u00A0/a')
    assert.match(errors, /U\+00A0 after "get"/)
  })
})

describe("the server's limits", () => {
  it('allow a value above 1 MiB to be written and read in every format', async () => {
    const value = 'aé日'.repeat(400_001)
    const result = await runOn(server, `create -e /big ${value}\nget /big\nget -b /big`)
    assert.equal(result.errors, 'Created /big\n')
    assert.ok(result.output === `${value}\n${Buffer.from(value).toString('base64')}\n`)
  })

  it('are named when a request exceeds them, and the script continues', async () => {
    await using small = await startServer({ settings: { 'jute.maxbuffer': 4096 } })
    const result = await runOn(small, `create /big ${'x'.repeat(5000)}\nls /`)
    assert.equal(result.hasSucceeded, false)
    assert.match(result.errors, /ConnectionLoss for \/big\n.*jute\.maxbuffer/)
    assert.equal(result.output, '[zookeeper]\n')
  })

  it('do not stop deleteall when its transactions exceed them', async () => {
    await using small = await startServer({ settings: { 'jute.maxbuffer': 4096 } })
    const zk = await small.client()
    await zk.create('/wide')
    await Promise.all(Array.from({ length: 300 }, (_, i) => zk.create(`/wide/node-${i}`)))
    assert.deepEqual(await runOn(small, 'deleteall /wide\nls /'), {
      hasSucceeded: true,
      output: '[zookeeper]\n',
      errors: '',
    })
  })
})

describe('the secret of addauth', () => {
  for (const line of [
    'addauth digest bob:hunter2',
    'addauth digest -bob:hunter2',
    'addauth bob:hunter2',
    'addAuth digest bob:hunter2',
    'adauth digest bob:hunter2',
    'addauth\u00A0digest\u00A0bob:hunter2',
    'bob:hunter2',
  ])
    it(`appears neither in errors nor in the history after ${JSON.stringify(line)}`, async () => {
      const { output, errors } = await runOn(server, `${line}\nhistory`)
      assert.match(output, /1 - history/)
      assert.doesNotMatch(output + errors, /hunter2/)
    })

  it('is still used by redo', async () => {
    const script = `addauth digest -bob:hunter2\nconnect\nredo 0\nwhoami`
    assert.match((await runOn(server, script)).output, /digest: -bob/)
  })
})

it('fails without a change if a part of an ACL is invalid', async () => {
  await runOn(server, 'create /whole')
  for (const acl of ['world:anyone:r,bad', 'world:anyone:rx', 'world:anyone:r ip:10.0.0.1:a'])
    for (const command of ['setAcl /whole', 'create /whole/child x'])
      assert.equal((await runOn(server, `${command} ${acl}`)).hasSucceeded, false, acl)
  assert.match((await runOn(server, 'getAcl /whole\nls /whole')).output, /: cdrwa\n\[\]/)
})
