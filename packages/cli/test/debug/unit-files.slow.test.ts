/** `quorate debug` as a process: with scripts in place of systemd's programs, and with the archive on standard output. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { startServer } from '@quorate/testkit'
import { freePorts } from '../../../../harness/ports.ts'
import { quorate } from '../../../../harness/quorate-server.ts'
import { runProgram } from '../../../../harness/run-program.ts'
import { archivePath, pathWith, unpack, withoutUnit } from './debug-run.ts'

const local = 'local unit quorate'
const nobody = `127.0.0.1:${(await freePorts(1))[0]}`

/** Its command is not a server, so the check refuses before it writes a unit. */
const systemctl = (isActive: boolean): string => `case $1 in
  cat) printf '[Service]\\nEnvironment=TOKEN=canary\\nExecStart=/bin/false\\n' ;;
  is-active) exit ${isActive ? 0 : 3} ;;
  show) echo ExecMainStatus=2 ;;
esac`
const journalctl = `echo "2027-01-01 asked for $*"
echo '2027-01-01 FATAL tickTime=soon is invalid at https://user:canary@host/  CONFIG_VALUE_INVALID'`

async function debugWith(programs: Record<string, string>, ...args: string[]) {
  const path = archivePath()
  const environment = { PATH: pathWith(programs) }
  const { status } = await quorate.run(['debug', '--output', path, ...args], { environment })
  return { code: status, ...unpack(path) }
}

it("has the unit's state, warnings and check although no server answers", async () => {
  const programs = { systemctl: systemctl(false), journalctl }
  const { code, read, summary, everything } = await debugWith(programs, nobody)
  assert.equal(code, 4)
  assert.match(read(local, 'state.txt'), /ExecMainStatus=2/)
  assert.match(read(local, 'warnings.txt'), /--unit=quorate --priority=warning[^]*tickTime=soon/)
  if (process.getuid?.() === 0)
    assert.match(read(local, 'check-unit.txt'), /ExecStart[^]*The exit code is 2/)
  else assert.match(summary, /check-unit.txt: .*sudo/)
  assert.doesNotMatch(everything, /canary/)
})

it('adds a unit beside a server that answers only if it is down or named', async () => {
  await using server = await startServer()
  const address = server.connectString
  const down = await debugWith({ systemctl: systemctl(false), journalctl }, address)
  assert.equal(down.code, 0)
  assert.ok(down.namesOf(local).includes('warnings.txt'))
  const active = { systemctl: systemctl(true), journalctl }
  for (const programs of [active, withoutUnit])
    assert.doesNotMatch((await debugWith(programs, address)).everything, /local.unit.quorate/)
  const named = await debugWith(active, address, '--unit', 'zookeeper')
  assert.match(named.read('local unit zookeeper', 'warnings.txt'), /--unit=zookeeper/)
})

it('says why the unit or its journal is missing', async () => {
  assert.match((await debugWith(withoutUnit, nobody)).summary, /No files found.*--unit.*--check/)
  for (const [script, problem] of [
    ['echo "-- No entries --"; echo "Hint: You see no messages." >&2', /txt: Hint: .*sudo/],
    ['exec sleep 60', /warnings.txt.*did not finish within 3000 ms/],
  ] as const) {
    const programs = { systemctl: systemctl(false), journalctl: script }
    const { summary, namesOf } = await debugWith(programs, nobody, '--timeout', '3s')
    assert.match(summary, problem)
    assert.ok(namesOf(local).includes('state.txt'))
  }
})

it('writes only the archive to standard output, and refuses a terminal', async () => {
  await using server = await startServer({ admin: true })
  const words = [...quorate.prefix, 'debug', server.connectString, '--output', '-']
  const line = words.map((word) => `'${word}'`).join(' ')
  const environment = { PATH: pathWith(withoutUnit) }
  const run = (command: string, ...args: string[]) =>
    runProgram({ command, args, environment, timeoutMs: 120_000 })
  const path = archivePath()
  const { status, errors } = await run('sh', '-c', `cd /proc; ${line} > '${path}'`)
  assert.equal(status, 0)
  assert.match(errors, /Read it before you share it[^]*Wrote the archive to standard output/)
  assert.match(unpack(path).read(server.connectString, 'srvr.txt'), /Mode: standalone/)
  const terminal = await run('script', '-qfec', line, '/dev/null')
  assert.equal(terminal.status, 2)
  assert.match(terminal.output, /standard output is a terminal/)
  const full = await run('sh', '-c', `${line} > /dev/full`)
  assert.deepEqual([full.status, /OUTPUT_UNWRITABLE/.test(full.errors)], [1, true])
})
