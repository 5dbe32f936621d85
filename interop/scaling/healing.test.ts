/** Autopilot replaces every server of an ensemble of real processes, while a kazoo client keeps its session and its lock. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { python } from '../foreign/kazoo-client.ts'
import { ChildProgram } from '../../harness/child-program.ts'
import { type Consensus, consensusEngines, consensusLine } from '../../harness/consensus.ts'
import { eventually } from '../../harness/wait.ts'
import { installForeignPrograms } from '../../harness/install.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { freePorts } from '../../harness/ports.ts'
import { fourLetterWord, serverState } from '../../harness/four-letter-words.ts'

const timeoutMs = 90_000
const voterCount = 3

/** Dead observers stay in the configuration, so that a spare that starts slowly is never removed. */
const settings = [
  'tickTime=1000',
  'initLimit=30',
  'syncLimit=20',
  'quorate.silentLeaderLimit=0',
  'quorate.leaderDiskLag=0',
  'maxSessionTimeout=60000',
  'admin.enableServer=false',
  '4lw.commands.whitelist=*',
  'quorate.autopilot=true',
  'quorate.autopilot.stableAfterMs=300',
  'quorate.autopilot.deadAfterMs=1500',
  'quorate.autopilot.removeAfterMs=3600000',
]

interface Server {
  readonly port: number
  readonly program: ChildProgram
}

/** Three original servers and three spares, which start with empty directories and without a zoo.cfg. */
class Fleet {
  readonly directory = mkdtempSync(join(tmpdir(), 'interop-healing-'))
  readonly servers: Server[] = []
  readonly #consensus: Consensus
  readonly #ports: readonly number[]
  readonly #secretFile = join(this.directory, 'secret')

  /** @param ports three for each server, the client port first */
  constructor(consensus: Consensus, ports: readonly number[]) {
    this.#consensus = consensus
    this.#ports = ports
    writeFileSync(this.#secretFile, randomUUID(), { mode: 0o600 })
  }

  /** Includes the servers that have not been started yet. */
  get connectString(): string {
    return this.#ports.flatMap((port, i) => (i % 3 === 0 ? `127.0.0.1:${port}` : [])).join(',')
  }

  get running(): readonly Server[] {
    return this.servers.filter(({ program }) => program.isRunning)
  }

  /** The first server bootstraps the cluster, and the others join it. */
  async add(): Promise<void> {
    const index = this.servers.length
    const [port = 0, quorumPort, electionPort] = this.#ports.slice(3 * index)
    const own = [
      consensusLine(this.#consensus),
      `quorate.advertise=127.0.0.1:${quorumPort}:${electionPort}`,
      `quorate.joinSecretFile=${this.#secretFile}`,
    ]
    const program = await ChildProgram.start({
      command: join(repositoryRoot, 'node_modules', '.bin', 'quorate'),
      args: [
        'server',
        ...(index === 0 ? ['--bootstrap'] : ['--join', this.connectString]),
        `--data-dir=${join(this.directory, `data-${index}`)}`,
        `--client-port=${port}`,
        ...[...settings, ...own].flatMap((setting) => ['--set', setting]),
      ],
      logFile: join(this.directory, `server-${index}.log`),
    })
    this.servers.push({ port, program })
  }

  /** Waits until the running servers all serve, and agree that they and no others are the voters. */
  async healed(): Promise<void> {
    const expected = this.running.map(({ port }) => port).toSorted((a, b) => a - b)
    const wait = { what: `the voters ${expected.join()}`, timeoutMs, explain: () => this.logs(25) }
    await eventually(wait, async () => {
      const views = await Promise.all(expected.map((port) => voterPortsAt(port)))
      return views.every((voters) => voters.join() === expected.join()) || undefined
    })
  }

  logs(lineCount: number): string {
    return this.servers
      .map(({ port, program }) => `${port}:\n${program.logTail(lineCount)}`)
      .join('\n')
  }

  async dispose(): Promise<void> {
    await Promise.all(this.servers.map(({ program }) => program.kill()))
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/** The client ports of the voters in a server's active configuration. Empty unless the server serves as a voter. */
async function voterPortsAt(port: number): Promise<readonly number[]> {
  const mode = (await serverState(port))?.mode
  if (mode !== 'leader' && mode !== 'follower') return []
  const lines = (await fourLetterWord(port, 'conf')).matchAll(
    /^server\.\d+=.*:participant;.*:(\d+)$/gm,
  )
  return Array.from(lines, ([, clientPort]) => Number(clientPort)).toSorted((a, b) => a - b)
}

/** The leader if it is among the servers, since it is the hardest one to lose. */
async function victimAmong(servers: readonly Server[]): Promise<Server> {
  const states = await Promise.all(servers.map(({ port }) => serverState(port)))
  return servers.find((_, i) => states[i]?.mode === 'leader') ?? servers[0]!
}

/** Waits until the lock holder has had two more writes acknowledged, so that the second began after this call. */
async function holderWrites(holder: ChildProgram, fleet: Fleet): Promise<void> {
  const count = (): number => holder.logTail(Infinity).match(/^wrote /gm)?.length ?? 0
  const before = count()
  const wait = { what: 'the lock holder to write', timeoutMs, explain: () => fleet.logs(25) }
  await eventually(wait, () => {
    assert.ok(holder.isRunning, holder.logTail())
    return count() >= before + 2 || undefined
  })
}

for (const consensus of consensusEngines)
  test(`${consensus}: a kazoo client keeps its session and its lock while all three servers are replaced`, async (t) => {
    installForeignPrograms()
    const fleet = new Fleet(consensus, await freePorts(3 * 2 * voterCount))
    t.after(() => fleet.dispose())
    for (let i = 0; i < voterCount; i++) await fleet.add()
    await fleet.healed()
    const originals = [...fleet.servers]

    const stopFile = join(fleet.directory, 'stop')
    const holder = await ChildProgram.start({
      command: python,
      args: [join(import.meta.dirname, 'healing_lock_holder.py'), fleet.connectString, stopFile],
      logFile: join(fleet.directory, 'holder.log'),
    })
    t.after(() => holder.kill())
    await holderWrites(holder, fleet)

    for (let i = 0; i < voterCount; i++) {
      const victim = await victimAmong(originals.filter(({ program }) => program.isRunning))
      await victim.program.kill()
      await fleet.add()
      assert.equal(fleet.running.length, voterCount, fleet.logs(25))
      await fleet.healed()
      await holderWrites(holder, fleet)
    }

    writeFileSync(stopFile, '')
    await eventually(
      { what: 'the lock holder to end', timeoutMs },
      () => holder.exitCode ?? undefined,
    )
    assert.equal(holder.logTail(1), 'passed', holder.logTail())
    assert.match(fleet.logs(Infinity), /AUTOPILOT_STEP/)
  })
