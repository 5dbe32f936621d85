/** `lock` and `elect` in this process. `interop/client/scripts.test.ts` covers signals, descriptors and kazoo. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { ZooKeeperError } from '@quorate/client'
import { Mutex, oncePerFiring } from '@quorate/recipes'
import { startServer } from '@quorate/testkit'
import { scratchDirectory } from '../../../../../harness/scratch.ts'
import { until } from '../../../../../harness/wait.ts'
import { quorate } from '../../../src/commands.ts'
import { runTool, type ToolRun } from '../../tool-run.ts'

const server = await startServer({ settings: { maxSessionTimeout: '20000' } })
const zk = await server.client()
after(() => server.close())

function run(line: string): Promise<ToolRun> {
  const [name, ...args] = line.split(' ')
  return runTool(quorate, [name, '--server', server.connectString, ...args])
}

describe('lock and elect', { timeout: 60_000 }, () => {
  it('keep waiting after temporary failures, but not after a denial', async (context) => {
    const codes = ['ConnectionLoss', 'SessionExpired', 'NotReadOnly', 'NoAuth'] as const
    let attempt = 0
    context.mock.method(Mutex.prototype, 'acquire', () =>
      Promise.reject(new ZooKeeperError(codes[attempt++])),
    )
    assert.equal((await run('elect /standby -- true')).code, 102)
  })

  it('stop retrying when --wait has passed', async (context) => {
    const error = new ZooKeeperError('NotReadOnly')
    context.mock.method(Mutex.prototype, 'acquire', () => Promise.reject(error))
    assert.equal((await run('lock /standby --wait 20ms -- true')).code, 124)
  })

  it('warn when the server shortens --session-timeout', async () => {
    const { notices } = await run('lock /short --session-timeout 5m -- true')
    assert.match(notices.join(), /from 300000 ms to 20000 ms.*maxSessionTimeout/)
    assert.deepEqual((await run('lock /short -- true')).notices, [])
  })

  it('give --acl to the path and to their node', async () => {
    const line = 'elect /private/a --layout kazoo --acl ip:127.0.0.1:cdr -- true'
    assert.deepEqual(await run(line), { code: 0, output: '', notices: [] })
    const held = await new Mutex(zk, '/private/a').acquire()
    const waiter = run(line)
    await until(async () => (await zk.children('/private/a')).length === 2)
    for (const path of await zk.subtree('/private'))
      if (path !== held.path) assert.equal((await zk.getAcl(path)).acl[0].id.scheme, 'ip')
    await held.release()
    assert.equal((await waiter).code, 0)
  })

  it('warn when --acl cannot protect a lock below an open path', async () => {
    await zk.create('/open', '')
    const { notices } = await run('lock /open --acl ip:127.0.0.1:cdr -- true')
    assert.match(notices.join(), /anyone can/)
  })

  it('refuse an ACL under which the lock cannot work', async () => {
    const { code, notices } = await run('lock /unusable --acl world:anyone:cr -- true')
    assert.equal(code, 2)
    assert.match(notices.join(), /must grant c, d and r/)
  })

  it('refuse an ACL under which --once cannot claim a firing', async () => {
    const { code, notices } = await run('lock /unusable --once 1 --acl world:anyone:cdr -- true')
    assert.equal(code, 2)
    assert.match(notices.join(), /must grant w/)
  })

  it("create a persistent path in kazoo's layout", async () => {
    await run('lock /kazoo --layout kazoo -- true')
    assert.deepEqual(await zk.nodeType('/kazoo'), { type: 'persistent' })
  })
})

function lastOf(path: string) {
  return oncePerFiring(zk, path).last()
}

describe('lock --once', { timeout: 60_000 }, () => {
  const silent = { code: 0, output: '', notices: [] }

  it('runs the command for one of the callers with a key, and records how it ended', async () => {
    const runs = await Promise.all([1, 2, 3].map(() => run('lock /once --id me --once 1 -- false')))
    assert.deepEqual(
      runs.map(({ code }) => code).toSorted((a, b) => a - b),
      [0, 0, 1],
    )
    const { key, id, outcome, reason } = (await lastOf('/once'))!
    assert.deepEqual([key, id, outcome, reason], ['1', 'me', 'failed', 'exit code 1'])
    assert.deepEqual(await run('lock /once --once 2 -- true'), silent)
    assert.equal((await lastOf('/once'))?.outcome, 'succeeded')
    assert.deepEqual(await run('lock /once --once 2 -- false'), silent)
  })

  it('waits for an earlier run, or skips the firing with --wait 0', async () => {
    const held = await new Mutex(zk, '/long').acquire()
    assert.equal((await run('lock /long --once 1 --wait 0 -- true')).code, 124)
    assert.equal((await lastOf('/long'))?.outcome, 'skipped')
    const waiter = run('lock /long --once 2 -- false')
    await until(async () => (await zk.children('/long')).length === 4)
    assert.deepEqual(await run('lock /long --once 2 -- false'), silent)
    await held.release()
    assert.equal((await waiter).code, 1)
  })

  it('fails for a key that is older than the remembered ones', async () => {
    for (let key = 10; key <= 60; key++) await oncePerFiring(zk, '/old').claim(key)
    const { code, notices } = await run('lock /old --once 9 -- true')
    assert.equal(code, 1)
    assert.match(notices.join(), /may have run already.*FIRING_TOO_OLD/)
  })

  it("fails for a key that leaps ahead of the servers' clock", async () => {
    await run(`lock /ahead --once ${new Date().toISOString()} -- true`)
    const { code, notices } = await run('lock /ahead --once 2199-01-01 -- true')
    assert.equal(code, 1)
    assert.match(notices.join(), /Check the clock.*FIRING_IN_FUTURE/)
  })

  it('refuses an empty key or a missing command, and claims nothing', async () => {
    assert.equal((await run('lock /unused --once= -- true')).code, 2)
    assert.equal((await run('lock /unused --once 1')).code, 2)
    assert.equal(await zk.exists('/unused'), null)
  })
})

const directory = scratchDirectory('lock')

function script(name: string, text: string, mode = 0o755): string {
  const file = join(directory, name)
  writeFileSync(file, text, { mode })
  return file
}

describe('lock --every', { timeout: 60_000 }, () => {
  it('runs the command for one of the callers in a period', async () => {
    const file = script('count', '#!/bin/sh\necho "$QUORATE_FIRING" >> "$0.log"\n')
    const runs = await Promise.all([1, 2, 3].map(() => run(`lock /daily --every 1d -- ${file}`)))
    for (const result of runs) assert.deepEqual(result, { code: 0, output: '', notices: [] })
    assert.equal(readFileSync(`${file}.log`, 'utf8'), `${(await lastOf('/daily'))?.key}\n`)
  })

  it('gives --acl to both of its nodes', async () => {
    assert.equal((await run('lock /own --every 31d --acl ip:127.0.0.1:cdrw -- true')).code, 0)
    for (const name of ['firings', 'firings-clock'])
      assert.equal((await zk.getAcl(`/own/${name}`)).acl[0].id.scheme, 'ip')
  })

  it('claims nothing on a machine that cannot start the command', async () => {
    for (const [program, code] of [
      ['no-such-program', 127],
      [join(directory, 'missing'), 127],
      [script('python', '#!/no/such/python\n'), 127],
      [script('env', '#!/usr/bin/env no-such-program\n'), 127],
      [script('windows', '#!/bin/sh\r\ntrue\r\n'), 127],
      [script('text', 'true\n', 0o644), 126],
      [directory, 126],
    ] as const)
      assert.equal((await run(`lock /lacking --every 1d -- ${program}`)).code, code, program)
    assert.equal(await zk.exists('/lacking'), null)
  })

  it('starts scripts with any usual first line', async () => {
    const lines = ['#! /bin/sh -e', '#!/usr/bin/env sh', '#!/usr/bin/env -S sh -e', '# none']
    for (const [at, line] of lines.entries()) {
      const file = script(`usual-${at}`, `${line}\nexit 7\n`)
      assert.equal((await run(`lock /usual-${at} --every 1d -- ${file}`)).code, 7, line)
    }
  })

  it('says that the firing has failed, and fails too with --retries', async () => {
    await run('lock /failed --every 1d --id db-1 -- false')
    const { code, notices } = await run('lock /failed --every 1d -- true')
    assert.equal(code, 0)
    assert.match(notices.join(), /has failed on "db-1" \(exit code 1\).*--retries/)
    const strict = await run('lock /failed --every 1d --retries 0 -- true')
    assert.equal(strict.code, 1)
    assert.match(strict.notices.join(), /FIRING_FAILED/)
    assert.equal((await run('lock /failed --every 1d --retries 1 -- true')).code, 0)
    assert.equal((await lastOf('/failed'))?.outcome, 'succeeded')
  })

  it('stops a command at --time-limit, and retries it', async () => {
    const file = script('hang', '#!/bin/sh\nsleep 600\n')
    const { code, notices } = await run(
      `lock /hung --every 1d --time-limit 50ms --retries 1 -- ${file}`,
    )
    assert.equal(code, 124)
    assert.match(notices.join(), /Attempt 1 has failed \(timed out\).*COMMAND_TIMEOUT/)
    const { outcome, reason, attempts } = (await lastOf('/hung'))!
    assert.deepEqual([outcome, reason, attempts], ['failed', 'timed out', 2])
  })

  it('refuses options that do not fit together', async () => {
    for (const options of [
      '--every 1d',
      '--every 1 -- true',
      '--every 1d --once 1 -- true',
      '--every 1d --retries 101 -- true',
      '--retries 1 -- true',
      '--time-limit 1s',
    ])
      assert.equal((await run(`lock /unused ${options}`)).code, 2, options)
  })
})
