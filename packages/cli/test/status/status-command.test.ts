import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startEnsemble, startServer } from '@quorate/testkit'
import { storeRules } from '../../../admin/test/access/stored-rules.ts'
import { run } from '../../src/status/status-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

interface Status {
  readonly code: number
  readonly health: string
  readonly members: readonly Readonly<Record<string, unknown>>[]
  readonly undoFromMs?: number | null
  readonly notes: readonly string[]
  readonly autopilot: Readonly<Record<string, unknown>> | null
}

const defaultWhitelist = { '4lw.commands.whitelist': 'srvr' }

async function status(...args: readonly string[]): Promise<Status> {
  const { code, output } = await runTool(run, [...args, '--json', '--timeout', '30000'])
  return { code, ...(JSON.parse(output) as Omit<Status, 'code'>) }
}

function column({ members }: Status, name: string): readonly unknown[] {
  return members.map((member) => member[name])
}

describe('quorate status', () => {
  it('discovers an ensemble from one address and follows it to the loss of its quorum', async (t) => {
    const ensemble = await startEnsemble(3, { observers: 1, settings: defaultWhitelist })
    t.after(() => ensemble.close())
    const leader = await ensemble.leader()
    const [first, second] = ensemble.members.filter((member) => member.mode === 'follower')
    const healthy = await status(first.connectString)
    assert.deepEqual([healthy.code, healthy.health, healthy.notes], [0, 'healthy', []])
    assert.equal(healthy.autopilot?.['state'], 'disabled')
    assert.deepEqual(column(healthy, 'id'), [1, 2, 3, 4])
    assert.deepEqual(column(healthy, 'voter'), [true, true, true, false])
    assert.deepEqual(column(healthy, 'engine'), ['zab', 'zab', 'zab', 'zab'])
    assert.deepEqual(column(healthy, 'address'), ensemble.connectString.split(','))
    assert.deepEqual(
      column(healthy, 'role'),
      ensemble.members.map(({ mode }) => mode),
    )

    const repeated = await status(`localhost:${leader.port}`, `${ensemble.connectString}/app`)
    assert.deepEqual([repeated.code, column(repeated, 'id')], [0, [1, 2, 3, 4]])
    const alone = await status(first.connectString, '--no-discover')
    assert.deepEqual([alone.code, column(alone, 'lag')], [0, [null]])

    await first.kill()
    const degraded = await status(leader.connectString, `localhost:${first.port}`)
    assert.deepEqual([degraded.code, degraded.members.length], [1, 4])
    assert.equal(degraded.members[first.id - 1]['health'], 'unreachable')

    await second.kill()
    await ensemble.settled()
    const lost = await status(ensemble.connectString)
    assert.deepEqual([lost.code, lost.health], [3, 'no-quorum'])
    assert.equal(lost.autopilot, null)
    assert.equal(lost.members[leader.id - 1]['health'], 'not-serving')

    const silent = await status(first.connectString)
    assert.deepEqual([silent.code, column(silent, 'problem')], [4, ['connection refused']])
    assert.match(silent.notes.join(), /Check that the server runs.*secureClientPort.*--tls-ca/)
  })

  it('names the engine over TLS, and explains a plaintext attempt', async (t) => {
    const ensemble = await startEnsemble(2, {
      consensus: 'raft',
      tls: true,
      settings: defaultWhitelist,
    })
    t.after(() => ensemble.close())
    const directory = scratchFolder()
    const flags = Object.entries(await ensemble.certificate()).flatMap(([name, pem]) => {
      writeFileSync(join(directory, name), pem as string)
      return [`--tls-${name}`, join(directory, name)]
    })
    const secure = await status(ensemble.connectString, ...flags)
    assert.deepEqual([secure.code, column(secure, 'engine')], [0, ['raft', 'raft']])
    assert.ok(secure.undoFromMs! > 0)

    const partial = await status((await ensemble.leader()).connectString, ...flags)
    assert.deepEqual(
      [partial.code, new Set(column(partial, 'health'))],
      [1, new Set(['ok', 'unknown'])],
    )

    const plain = await status(ensemble.connectString)
    assert.equal(plain.code, 4)
    assert.match(plain.notes.join(), /accepts only TLS/)
  })

  it('opens no session if the word conf is allowed', async (t) => {
    const ensemble = await startEnsemble(2, {
      settings: { '4lw.commands.whitelist': 'conf' },
    })
    t.after(() => ensemble.close())
    const { connectString } = await ensemble.leader()
    const before = await status(connectString)
    assert.deepEqual([before.code, column(before, 'id')], [0, [1, 2]])
    assert.deepEqual(await status(connectString), before)
  })

  it("shows the leader's autopilot with the default whitelist", async (t) => {
    const settings = { ...defaultWhitelist, 'quorate.autopilot': 'true' }
    const ensemble = await startEnsemble(2, { settings })
    t.after(() => ensemble.close())
    const leader = await ensemble.leader()
    const { connectString } = ensemble.members.find((member) => member !== leader)!
    const { code, autopilot } = await status(connectString)
    assert.deepEqual([code, autopilot?.['enabled'], autopilot?.['isFromLeader']], [0, true, true])
    const { output } = await runTool(run, [connectString, '--timeout', '30000'])
    assert.match(output, /\n\nAutopilot: [\w-]+\. .+\nVoters: 2 \(target 3\)\. Observers: 0\./)
    assert.match(output, /\n\nUndo: .*\nHealthy: 2 of 2 servers are ok\.\n$/)
  })

  it('prints a table for a standalone server', async (t) => {
    const server = await startServer()
    t.after(() => server.close())
    const { code, output } = await runTool(run, [server.connectString, '--timeout', '30000'])
    assert.equal(code, 0)
    assert.match(
      output,
      /^ID +ADDRESS +ROLE +ENGINE +VERSION +ZXID +LAG +HEALTH\n- +127\.0\.0\.1:\d+ +standalone +standalone +quorate-\S+ +0x0 +- +ok\n\nUndo: reaches back \d+ s, to 20\S+Z\.\nHealthy: 1 of 1 server is ok\.\n$/,
    )
  })

  it('says that an undo needs a backup if the history is off', async () => {
    await using server = await startServer({ settings: { 'quorate.history.maxSizeMb': 0 } })
    const { output } = await runTool(run, [server.connectString, '--timeout', '30000'])
    assert.match(output, /^Undo: needs a backup, because the history is off/m)
    assert.equal((await status(server.connectString)).undoFromMs, null)
  })

  it('reports a wrong password, also on a standalone server', async (t) => {
    const settings = { 'DigestAuthenticationProvider.superDigest': digestId('admin:pw') }
    const server = await startServer({ settings })
    t.after(() => server.close())
    const zk = await server.client()
    await zk.addAuth('digest', 'admin:pw')
    await storeRules(zk, ['app'], { grants: [] })
    const file = join(scratchFolder(), 'password')
    for (const [kind, user, password, expected] of [
      ['digest', 'app', 'pw', /^0 $/],
      ['digest', 'app', 'wrong', /^1 Cannot log in as "app"/],
      ['sasl', 'app', 'wrong', /^1 Cannot log in/],
      ['digest', 'admin', 'pw', /^0 $/],
      ['digest', 'admin', 'wrong', /^0 The password of "admin" is wrong/],
    ] as const) {
      writeFileSync(file, password, { mode: 0o600 })
      const login = [`--${kind}-user`, user, `--${kind}-password-file`, file]
      const { code, notes } = await status(server.connectString, ...login)
      assert.match(`${code} ${notes.join()}`, expected)
    }
  })

  it('refuses invalid arguments with exit code 2', async () => {
    const cases: readonly (readonly [readonly string[], RegExp])[] = [
      [['--timeout', '0'], /Invalid --timeout "0": expected a whole number from 1 to 600000/],
      [['--timeout', '1h'], /Invalid --timeout "1h": expected a duration from 1ms to 10m/],
      [['--max-lag', ''], /Invalid --max-lag/],
      [['host;2181'], /Invalid connect string/],
      [[''], /names no server/],
      [['--verbose'], /Unknown option/],
      [['--tls-key', 'key.pem'], /--tls-key needs --tls-cert/],
    ]
    for (const [args, message] of cases) {
      const { code, output, notices } = await runTool(run, args)
      assert.deepEqual([code, output], [2, ''])
      assert.match(notices.join(), message)
    }
  })
})
