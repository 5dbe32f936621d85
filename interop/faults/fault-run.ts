/**
 * One run: an ensemble of processes under load and faults, and its judgement.
 *
 *     start ── faults and load ── faults end, everybody is served ── load ends ── trees compared ── stop ── logs and histories judged
 *
 * The seed determines the sequence of faults, but not their exact timing or their outcome.
 */
import {
  cpSync,
  createWriteStream,
  mkdirSync,
  mkdtempSync,
  rmSync,
  type WriteStream,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Prng } from '@quorate/simulator/prng'
import { type Consensus, consensusLine } from '../../harness/consensus.ts'
import type { Mode } from '../../harness/four-letter-words.ts'
import { eventually } from '../../harness/wait.ts'
import { chooseDiskKind, FaultDisk, sweepDisks } from './disk/fault-disk.ts'
import { FaultMember } from './fault-member.ts'
import { checkClients } from './judgement/client-checks.ts'
import { ChronicleGatherer } from './judgement/committed-chronicle.ts'
import { compareMembers, compareWithChronicle, type FinalState } from './judgement/final-state.ts'
import { describeLogs } from './judgement/log-evidence.ts'
import { readServerLogs } from './judgement/server-logs.ts'
import { Load } from './load/load.ts'
import { Nemesis } from './nemesis.ts'
import { chooseNetwork, type NetworkChoice } from './network/choice.ts'
import { type FaultNetwork, serverIds } from './network/fault-network.ts'
import { NamespaceNetwork } from './network/namespace-network.ts'

export interface RunOptions {
  readonly seed: number
  readonly durationMs: number
  /** Faults go on beyond that time until each kind has had its turn. */
  readonly triesEveryKind?: boolean
  /** Default: Zab. */
  readonly consensus?: Consensus
  readonly voterCount: number
  readonly observerCount: number
  readonly network: NetworkChoice
  readonly print: (line: string) => void
}

/** How much the checkers had to check. */
interface Judgement {
  readonly transactionCount: number
  /** Terms in which a leader has served. */
  readonly termCount: number
  /** What the transaction logs show about the problems, as lines. Empty if there are no problems. */
  readonly evidence: readonly string[]
}

export interface RunResult extends Judgement {
  /** One sentence per violation. */
  readonly problems: readonly string[]
  /** Logs and data, kept when something is wrong. */
  readonly keptAt: string | undefined
  readonly hasNamespaces: boolean
  /** Names of the kinds that its network and disks allow. */
  readonly availableFaults: readonly string[]
  readonly faultCounts: ReadonlyMap<string, number>
  /** How long all servers needed to serve again, where that was waited for. */
  readonly recoveriesMs: readonly number[]
  /** Operations that were answered, and judged. */
  readonly operationCount: number
  readonly nodeCount: number
}

const configuration: readonly string[] = [
  'tickTime=500',
  'initLimit=20',
  'syncLimit=4',

  // Many snapshots, and a log that asks the disk for room often.
  'snapCount=1000',
  'preAllocSize=64',
  // The checkers need the whole log.
  'autopurge.purgeInterval=0',
]

const superUser = 'super:of the simulation'

const properties: Readonly<Record<string, string>> = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.DigestAuthenticationProvider.superDigest': digestId(superUser),
  'readonlymode.enabled': 'true',
  'znode.container.checkIntervalMs': '1000',
}

const clientCount = 10
const loadPerSecond = 120
/** The time limit for all servers to serve again after any fault, on a busy machine. */
const recoveryBoundMs = 60_000
/** The time limit for every client to be served after that. */
const livenessBoundMs = 30_000
const servingModes: readonly Mode[] = ['leader', 'follower', 'observer']
/** The length to which a problem is shortened while the run is in progress. */
const printedMost = 300

export async function runFaults(options: RunOptions): Promise<RunResult> {
  const run = new FaultRun(options)
  const disposeAtExit = (): void => run.dispose()
  process.once('exit', disposeAtExit)
  try {
    return await run.run()
  } finally {
    await run.end()
    process.removeListener('exit', disposeAtExit)
  }
}

class FaultRun {
  readonly #options: RunOptions
  readonly #random: Prng
  readonly #directory: string
  readonly #trace: WriteStream
  readonly #startedAtMs: number = performance.now()
  readonly #members: FaultMember[] = []
  readonly #disks: FaultDisk[] = []
  readonly #problems: string[] = []
  readonly #gatherer: ChronicleGatherer
  #network: FaultNetwork | undefined
  #load: Load | undefined
  #isKept = false

  constructor(options: RunOptions) {
    this.#options = options
    this.#random = new Prng(`seed ${options.seed}`)
    this.#directory = mkdtempSync(join(tmpdir(), `quorate-faults-${process.pid}-`))
    this.#gatherer = new ChronicleGatherer(this.#members)
    this.#trace = createWriteStream(join(this.#directory, 'clients.log'))
  }

  async run(): Promise<RunResult> {
    const { durationMs, triesEveryKind = false } = this.#options
    await this.#prepare()
    await Promise.all(this.#members.map((member) => member.start()))
    const load = this.#load!
    const network = this.#network!
    this.#print(`all serve after ${await this.#awaitRecovery()} ms`)
    load.start()
    const nemesis = new Nemesis({
      scene: { members: this.#members, network, load },
      random: this.#random.fork('nemesis'),
      print: (line) => this.#print(line),
      healed: () => this.#gatherer.gather(),
      awaitRecovery: () => this.#awaitRecovery(),
    })
    const endAtMs = performance.now() + durationMs
    const isDone = (): boolean =>
      performance.now() > endAtMs && (!triesEveryKind || nemesis.hasTriedEveryKind)
    await nemesis.run(() => isDone() || this.#problems.length > 0)
    const state = await this.#settle(load)
    const judged = this.#judge(load, state)
    if (this.#problems.length > 0) this.#keep()
    return {
      problems: this.#problems,
      keptAt: this.#isKept ? this.#directory : undefined,
      hasNamespaces: network instanceof NamespaceNetwork,
      availableFaults: nemesis.kindNames,
      faultCounts: nemesis.counts,
      recoveriesMs: nemesis.recoveriesMs,
      operationCount: load.replyCount,
      nodeCount: state.nodes.length,
      ...judged,
    }
  }

  /** Kills the processes, and removes the run's files unless they are to be kept. */
  async end(): Promise<void> {
    this.#load?.end()
    this.#trace.end()
    for (const disk of this.#disks) await disk.release()
    await Promise.all(this.#members.map((member) => member.kill()))
    this.dispose()
  }

  /** The synchronous part of `end`. It also runs at process exit, after the children have been killed. */
  dispose(): void {
    for (const disk of this.#disks) disk.dispose()
    this.#network?.dispose()
    if (!this.#isKept) rmSync(this.#directory, { recursive: true, force: true })
  }

  async #prepare(): Promise<void> {
    const { seed, voterCount, observerCount, network: choice } = this.#options
    const plan = { voterCount, observerCount }
    const print = (line: string): void => this.#print(line)
    const random = this.#random.fork('network')
    const network = await chooseNetwork({ choice, seed, plan, random, print })
    this.#network = network
    print(`network: ${network.description}`)
    sweepDisks()
    const { kind, refused } = chooseDiskKind(this.#directory)
    for (const what of refused) print(`disks: ${what}`)
    print(`disks: ${kind.name}`)
    for (const id of serverIds(plan)) {
      const directory = join(this.#directory, `server${id}`)
      mkdirSync(directory)
      const disk = new FaultDisk(kind, directory)
      this.#disks.push(disk)
      const failure = disk.mount()
      if (failure !== undefined) throw new Error(`the disk of server ${id}: ${failure}`)
      this.#members.push(
        new FaultMember({
          id,
          isVoter: id <= voterCount,
          directory,
          disk,
          network,
          configuration: [...configuration, consensusLine(this.#options.consensus)],
          properties,
          failed: ({ name }) => this.#found(`${name} exited unexpectedly`),
        }),
      )
    }
    this.#load = new Load({
      addresses: new Map(this.#members.map(({ name, host, port }) => [name, { host, port }])),
      random: this.#random.fork('load'),
      clientCount,
      loadPerSecond,
      trace: (line) => this.#trace.write(`${line}\n`),
    })
  }

  /** @returns the milliseconds until all servers served. A timeout is recorded as a problem. */
  async #awaitRecovery(): Promise<number> {
    const beganAtMs = performance.now()
    const wait = { what: 'all servers to serve', timeoutMs: recoveryBoundMs }
    let missing = ''
    try {
      await eventually(wait, async () => {
        const modes = await Promise.all(this.#members.map(modeOf))
        missing = this.#members
          .filter((_member, i) => modes[i] === undefined)
          .map(({ name }) => name)
          .join(', ')
        const isOver = missing === '' && modes.includes('leader')
        return isOver || this.#problems.length > 0 ? true : undefined
      })
    } catch {
      this.#found(
        `${missing || 'a leader'} is still missing ${recoveryBoundMs} ms after the last fault`,
      )
    }
    return Math.round(performance.now() - beganAtMs)
  }

  async #settle(load: Load): Promise<FinalState> {
    this.#print(`all serve ${await this.#awaitRecovery()} ms after the last fault`)
    load.faultsEnded()
    const served = { what: 'every client to be served', timeoutMs: livenessBoundMs }
    // The liveness checker reports the clients that were not served.
    await eventually(served, () => (load.unserved.size === 0 ? true : undefined)).catch(() => {})
    load.rest()
    const idle = { what: 'the last answers', timeoutMs: livenessBoundMs }
    await eventually(idle, () => (load.isIdle ? true : undefined)).catch(({ message }: Error) =>
      this.#found(message),
    )
    const state = await compareMembers(this.#members, superUser)
    load.end()
    await Promise.all(this.#members.map((member) => member.stop()))
    return state
  }

  #judge(load: Load, state: FinalState): Judgement {
    const { chronicle, problems, records } = this.#gatherer.finish()
    const logs = readServerLogs(this.#members)
    const { observed } = load
    // Without a valid history, the clients' observations cannot be checked.
    const byChronicle =
      problems.length > 0
        ? problems
        : [
            ...checkClients({ chronicle, observed, livenessBoundMs }),
            ...compareWithChronicle(state, chronicle),
          ]
    for (const problem of [...logs.problems, ...state.problems, ...byChronicle])
      this.#found(problem)
    const evidence =
      this.#problems.length === 0
        ? []
        : describeLogs({ chronicle, records, problems: this.#problems })
    return { transactionCount: chronicle.committed.length, termCount: logs.termCount, evidence }
  }

  /** Copies the data off the disks, which are about to be unmounted. */
  #keep(): void {
    this.#isKept = true
    for (const { id, disk } of this.#members) {
      const to = join(this.#directory, `server${id}`, 'data')
      cpSync(join(disk.directory, 'data'), to, { recursive: true })
    }
  }

  #found(problem: string): void {
    this.#print(`FOUND: ${problem.slice(0, printedMost)}`)
    this.#problems.push(problem)
  }

  #print(line: string): void {
    const seconds = ((performance.now() - this.#startedAtMs) / 1_000).toFixed(1)
    this.#options.print(`${seconds.padStart(7)} s  ${line}`)
  }
}

/** The mode of a server that accepts writes. A partitioned server may be read-only. */
async function modeOf(member: FaultMember): Promise<Mode | undefined> {
  const mode = (await member.state())?.mode
  if (mode !== 'observer')
    return mode !== undefined && servingModes.includes(mode) ? mode : undefined
  // A server that observes without its disk has not recovered. It is about to restart its term and disconnect its clients.
  const figures = await member.ask('mntr').catch(() => '')
  return /^zk_serving_without_disk\t0$/m.test(figures) ? mode : undefined
}
