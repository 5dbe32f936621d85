/**
 * The commands of the runbooks, against an ensemble with the settings of the deployment guide and the production checklist. Only
 * addresses, paths and the commands that need root or another machine are replaced.
 */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { ChildProgram } from '../../../harness/child-program.ts'
import { freePorts } from '../../../harness/ports.ts'
import { quorate } from '../../../harness/quorate-server.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { codeBlocksOf } from '../../../scripts/code-blocks.ts'

const home = scratchDirectory('runbooks')
const ports = await freePorts(13)
const hosts = [1, 2, 3]
const servers: ChildProgram[] = []

const portsOf = (host: number) => ports.slice(4 * host - 3, 4 * host + 1)
const dataDirOf = (host: number): string => join(home, `data${host}`)
const configOf = (host: number): string => join(home, `zoo${host}.cfg`)

const standIns = `
quorate() { if [ "$1" = top ]; then command quorate "$@" --once; else command quorate "$@"; fi; }
curl() { command curl --fail-with-body --silent --show-error --noproxy '*' "$@"; }
scp() { cp "\${1#*:}" "$2"; }
runuser() { "\${@:4}"; }
`

/** The shell blocks of a page that contain `text`. */
function blocks(page: string, text = ''): string {
  const found = codeBlocksOf(`docs/operations/${page}.md`).filter(
    (block) => block.kind === 'sh' && block.text.includes(text),
  )
  assert.notEqual(found.length, 0, `${page} has no block with "${text}"`)
  return found.map((block) => block.text).join('')
}

function localized(text: string, host: number): string {
  const local = text
    .replaceAll(/zk(\d):8080/g, (_, n) => `127.0.0.1:${portsOf(Number(n))[1]}`)
    .replaceAll(/(?<!@)zk(\d)(?::2281|(?!:))/g, (_, n) => `127.0.0.1:${portsOf(Number(n))[0]}`)
    .replaceAll('/var/lib/quorate', dataDirOf(host))
    .replaceAll(/\/var\/(?:backups|tmp)\//g, `${home}/var-`)
    .replaceAll(/ -o quorate| --to-time \S+/g, '')
  assert.doesNotMatch(local, /:(?:2181|8080)\b/, 'the deployment has no plaintext port')
  return local
}

/** Runs a script in a new shell, which has no connection variables. Every command must succeed. */
async function run(script: string, host = 1): Promise<string> {
  await using shell = await ChildProgram.start({
    command: 'bash',
    args: ['-ec', standIns + localized(script, host)],
    directory: home,
    environment: { HOME: home, PATH: `${home}/bin:${process.env['PATH']}` },
    isGroup: true,
  })
  const code = await shell.eventually(script, () => shell.exitCode ?? undefined, 120_000)
  assert.equal(code, 0, `${script}\n${shell.logTail()}`)
  await shell.exited
  return shell.output
}

const asAdministrator = (script: string): Promise<string> => run(`. ~/quorate/env\n${script}`)

function configure(host: number, ...more: readonly string[]): void {
  const [client, admin, quorum, election] = portsOf(host)
  const settings = [blocks('deploy', 'zoo.cfg <<END'), blocks('backup', 'zoo.cfg <<END')].map(
    (block) => /<<END\n(.*)\nEND/s.exec(block)![1],
  )
  const tls = readFileSync(join(home, 'quorate/server-127.0.0.1.cfg'), 'utf8')
  const text = localized(settings.join('\n'), host)
    .replace('$host', `127.0.0.1:${quorum}:${election}`)
    .replace('0.0.0.0', '127.0.0.1')
    .replace('quorumListenOnAllIPs=true', 'secureClientPortAddress=127.0.0.1')
  const own = [`admin.serverPort=${admin}`, 'quorate.autopilot.stableAfterMs=500', ...more]
  writeFileSync(configOf(host), [text, tls.replace('=2281', `=${client}`), ...own].join('\n'))
}

async function start(...started: readonly number[]): Promise<void> {
  for (const host of started) servers[host - 1] = await quorate.start(['server', configOf(host)])
  await Promise.all(servers.map((server) => server.awaitLogRecord('ADMINISTRATOR_READY')))
  await run(blocks('deploy', 'until scp').replace('sleep 5', 'sleep 1'))
}

async function assertEnforced(): Promise<void> {
  const get = 'quorate get --server zk3 --digest-user jobs --digest-password-file ~/jobs-password'
  assert.match(await asAdministrator(`${get} /jobs; echo; ! ${get} /app 2>&1`), /^x\n.*NoAuth/s)
}

describe('the runbook', { timeout: 600_000 }, () => {
  before(async () => {
    for (const name of ['bin', 'var-quorate']) mkdirSync(join(home, name))
    symlinkSync(quorate.prefix[0], join(home, 'bin/quorate'))
    writeFileSync(join(home, 'jobs-password'), 'secret', { mode: 0o600 })
    await run('quorate certificates 127.0.0.1 --out ~/quorate')
    for (const host of hosts) configure(host)
    await start(...hosts)
    for (const host of hosts) configure(host, 'datadir.autocreate=false')
    await asAdministrator('quorate create /jobs x; quorate create /app kept')
  })
  after(() => Promise.all(servers.map((server) => server.kill())))

  it('of the checklist finds no warning', async () => {
    assert.match(await run(`quorate server --check ${configOf(1)}`), /with no warnings/)
  })

  for (const page of ['slow', 'failures', 'monitor'])
    it(`${page}.md runs`, async () => void (await run(blocks(page))))

  it('diagnose.md runs', async () => {
    await run(blocks('diagnose').replace(/\/0x\w+/, ''))
  })

  it('drains the named host, and makes the named host the leader', async () => {
    const drained = await run(blocks('rolling-restart', 'quorate drain'))
    assert.match(drained, new RegExp(`:${portsOf(3)[0]}\\) is drained`))
    await servers[2].awaitLogRecord('DRAIN_COMPLETED')
    await asAdministrator('until quorate status; do sleep 1; done')
    const transferred = await run(blocks('rolling-restart', 'transfer-leader'))
    assert.match(transferred, new RegExp(`:${portsOf(2)[0]}\\) is (already )?the leader`))
  })

  it('takes a backup, and brings back a deleted subtree', async () => {
    // Grants stay enforced in the remaining tests.
    await asAdministrator(`quorate users add jobs --password-file ~/jobs-password
      quorate grants add jobs /jobs --allow read; quorate grants mode enforce`)
    await run(blocks('backup', 'quorate backup before'))
    const undo = blocks('backup', 'quorate undo').replaceAll(
      /--to-time \S+/g,
      `--to-time=${Date.now()}`,
    )
    await asAdministrator(`quorate delete /app\n${undo}`)
    assert.match(await asAdministrator('quorate get /app'), /kept/)
  })

  it('replaces a lost disk', async () => {
    await servers[2].kill()
    rmSync(dataDirOf(3), { recursive: true })
    await run(blocks('membership', 'version-2'), 3)
    await start(3)
    await assertEnforced()
  })

  it('restores the ensemble', async () => {
    for (const server of servers) await server.stop()
    for (const host of hosts) {
      rmSync(dataDirOf(host), { recursive: true })
      await run(blocks('backup', 'version-2'), host)
    }
    await run(blocks('backup', 'runuser'))
    await start(...hosts)
    await assertEnforced()
  })
})
