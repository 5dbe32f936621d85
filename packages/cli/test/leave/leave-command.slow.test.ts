import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { freePorts } from '../../../../harness/ports.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { leaveSyntax } from '../../src/leave/leave-arguments.ts'
import { runCommand } from '../command-run.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { parse } from '../tool-run.ts'

const scratch = scratchFolder()

test('a server that leaves exits with code 0', { timeout: 120_000 }, async (t) => {
  const secret = join(scratch, 'secret')
  writeFileSync(secret, 'the secret of the test cluster\n')
  const ports = await freePorts(6)
  const start = async (at: number, ...flags: readonly string[]) => {
    const server = await quorateFromSource.start(
      [
        ['server', ...flags, '--stop-with-stdin'],
        ['--data-dir', join(scratch, `${at}`), '--client-port', `${ports[at]}`],
        ['--advertise', `127.0.0.1:${ports[at + 1]}:${ports[at + 2]}`],
        ['--join-secret-file', secret, '--set', 'admin.enableServer=false'],
      ].flat(),
    )
    t.after(() => server.kill())
    await server.awaitLogRecord('TERM_STARTED')
    return server
  }
  const starts = [start(0, '--bootstrap'), start(3, '--join', `127.0.0.1:${ports[0]}`)] as const
  const [, joiner] = await Promise.all(starts)
  const leave = (at: number, ...flags: readonly string[]) =>
    runCommand(['leave', '--server', `127.0.0.1:${ports[at]}`, '--secret-file', secret, ...flags])

  assert.match((await leave(0, '--id', '2', '--dry-run')).stdout, /safely[^]*remove server 2/)
  const { code, stdout } = await leave(3)
  const name = `2 (127.0.0.1:${ports[3]})`
  assert.deepEqual(
    [code, stdout],
    [
      0,
      `Draining server ${name}.\nRemoving server ${name}.\nServer ${name} has left the ensemble.\n`,
    ],
  )
  assert.equal((await joiner.exited).code, 0)
  const last = await leave(0)
  assert.equal(last.code, 1)
  assert.match(
    last.stderr,
    /^quorate leave: Server 1 \(127\S+\) cannot leave now\..*\(LEAVE_UNSAFE\)\n$/,
  )
})

test('invalid arguments are refused', () => {
  const secret = ['--secret-file', 'secret']
  const cases = [
    [[], /configuration file, or --secret-file/],
    [[...secret, '--id', 'two'], /--id/],
    [[...secret, '--timeout', '0'], /--timeout/],
    [[...secret, '--server', 'a:1,b:2'], /choose one with --id/],
    [['--data-dir', 'data', '--server', 'a:1'], /cannot be combined/],
    [['--force'], /Unknown option --force/],
  ] as const
  for (const [args, message] of cases) assert.throws(() => parse(leaveSyntax, args), message)
})
