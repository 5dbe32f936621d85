/**
 * Three servers whose files are saved once, and put back for each cell of the matrix. The saved history has several snapshots, and then
 * two log files of different epochs. One server lacks the last writes, which the leader and the other follower have acknowledged.
 */
import assert from 'node:assert/strict'
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { type Consensus, consensusLine } from '../../harness/consensus.ts'
import type { EnsembleMember, KindName } from '../../harness/ensemble-member.ts'
import { Ensemble, startAll } from '../../harness/ensemble.ts'
import { tryCreate } from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { until } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import { storedMode } from '../storage/ballast.ts'
import { type Fault, inject, type Places } from './faults.ts'

export interface Mode {
  readonly kind?: KindName
  readonly consensus?: Consensus
  readonly isStored?: boolean
  /** Makes the ensemble partitioned. The writes and the damage go to this group, and 0 is the root group. */
  readonly group?: 0 | 1
}

/** What a server was when it stopped. */
export type Role = 'leader' | 'follower'

/** `wrong data`: some server answered without an acknowledged write. `lost writes`: in the end, no server has them all. */
export type Outcome = 'healed' | 'needs an operator' | 'wrong data' | 'lost writes'

type Answer = 'right' | 'wrong' | 'none'

const batchCount = 10
const answerWithinMs = 60_000
const waitReport = /DATA_DAMAGED|STORE_LOST|VOTER_EMPTIED|WAITING_TO_JOIN/
/** How long two servers that have reported a wait get to elect a leader anyway. An election takes about 200 ms. */
const electionMs = 700

export class DamagedEnsemble implements AsyncDisposable {
  ensemble!: Ensemble
  readonly #mode: Mode
  readonly #root: string
  readonly #load: WriteLoad
  #memberByRole!: Record<Role | 'lagging', EnsembleMember>
  /** The server beside which the other two are running as a healthy quorum. */
  #outsider: EnsembleMember | undefined
  #probeCount = 0

  constructor(mode: Mode) {
    this.#mode = mode
    this.#root = mode.group === 1 ? '/units/a' : '/data'
    this.#load = new WriteLoad(`${this.#root}/load`, { valueBytes: 300, isPlain: true })
  }

  /** Writes the history, and leaves all servers stopped. */
  async prepare(): Promise<void> {
    const { kind = 'quorate' } = this.#mode
    const options = { configuration: configurationOf(this.#mode), hasLogDirectory: true }
    this.ensemble = await Ensemble.create({ ...options, voters: [kind, kind, kind] })
    const { members } = this.ensemble
    await startAll(members)
    await this.#createRoot()
    for (const count of [120, 40]) {
      await this.#write(count)
      for (const member of members) assert.equal(await this.answerOf(member), 'right')
      await Promise.all(members.map((member) => member.stop()))
      for (const member of members) member.configure('snapCount', '100000')
      await startAll(members)
    }
    await this.#write(20)
    const first = await this.ensemble.awaitLeader()
    const lagging = members.find((member) => member !== first)!
    assert.equal(await this.answerOf(lagging), 'right')
    await lagging.stop()
    const leader = await this.#leader()
    const follower = this.ensemble.running.find((member) => member !== leader)!
    await this.#write(40)
    for (const member of [follower, leader]) await member.stop(answerWithinMs)
    this.#memberByRole = { leader, follower, lagging }
    for (const { directory } of members) copyData({ from: directory, to: `${directory}/saved` })
  }

  member(role: Role | 'lagging'): EnsembleMember {
    return this.#memberByRole[role]
  }

  /** Ends the server, and gives it its saved files with this fault. */
  async reset(member: EnsembleMember, fault?: Fault): Promise<void> {
    await member.kill()
    copyData({ from: `${member.directory}/saved`, to: member.directory })
    if (fault !== undefined) inject(fault, this.placesOf(member))
  }

  /** The damaged server returns to two servers that have a leader. */
  async besideQuorum(role: Role, fault: Fault): Promise<Outcome> {
    const victim = this.member(role)
    await this.reset(victim, fault)
    if (this.#outsider !== victim) await startAll(await this.#resetOthers(victim))
    this.#outsider = victim
    await victim.start()
    const answer = await this.answerOf(victim)
    if (answer !== 'right') return answer === 'none' ? 'needs an operator' : 'wrong data'
    await until(() => !existsSync(`${this.placesOf(victim).data}/version-2/repair.json`))
    return 'healed'
  }

  /** The damaged server returns with the lagging one. The only intact copy of the last writes returns later. */
  async besideLagging(role: Role, fault: Fault): Promise<Outcome> {
    const victim = this.member(role)
    const lagging = this.member('lagging')
    this.#outsider = undefined
    await this.reset(victim, fault)
    const intact = (await this.#resetOthers(victim)).find((member) => member !== lagging)!
    await Promise.all([victim.start(), lagging.start()])
    const early = (await this.#formQuorum(victim, lagging)) ? [await this.answerOf(lagging)] : []
    await intact.start()
    const answers = await Promise.all(this.ensemble.members.map((each) => this.answerOf(each)))
    if ([...early, ...answers].includes('wrong'))
      return answers.includes('right') ? 'wrong data' : 'lost writes'
    return answers.includes('none') ? 'needs an operator' : 'healed'
  }

  /** Waits until the server acknowledges a write. */
  async awaitWritable(member: EnsembleMember): Promise<void> {
    await until(() => this.#probe(member), { explain: () => this.ensemble.logTails() })
  }

  /** Whether the server's first complete answer has every acknowledged write. */
  async answerOf(member: EnsembleMember): Promise<Answer> {
    const deadline = performance.now() + answerWithinMs
    for (; member.isRunning && performance.now() < deadline; await delay(50)) {
      const answer = await this.#read(member).catch((): Answer => 'none')
      if (answer !== 'none') return answer
    }
    return 'none'
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.ensemble?.dispose()
  }

  async #read({ port }: EnsembleMember): Promise<Answer> {
    const session = await RawSession.open(port)
    try {
      await this.#load.verify(session)
      return 'right'
    } catch (error) {
      if (error instanceof assert.AssertionError) return 'wrong'
      throw error
    } finally {
      session.abandon()
    }
  }

  /** Whether the two running servers accept a write, which overwrites whatever they lack. */
  async #formQuorum(victim: EnsembleMember, lagging: EnsembleMember): Promise<boolean> {
    let deadline = performance.now() + answerWithinMs
    for (; victim.isRunning && performance.now() < deadline; await delay(50)) {
      const isServing = (await lagging.state()) !== undefined
      // A write waits for a data group that has no leader.
      if (isServing && (await Promise.race([this.#probe(lagging), delay(electionMs, false)])))
        return true
      if (waitReport.test(victim.log() + lagging.log()))
        deadline = Math.min(deadline, performance.now() + electionMs)
    }
    return false
  }

  #probe(member: EnsembleMember): Promise<boolean> {
    return tryCreate(member, `${this.#root}/probe-${this.#probeCount++}`)
  }

  async #resetOthers(victim: EnsembleMember): Promise<readonly EnsembleMember[]> {
    const others = this.ensemble.members.filter((member) => member !== victim)
    await Promise.all(others.map((member) => this.reset(member)))
    return others
  }

  placesOf({ directory }: EnsembleMember): Places {
    const group = this.#mode.group === 1 ? 'groups/1' : ''
    return { data: join(directory, 'data', group), log: join(directory, 'log', group) }
  }

  async #createRoot(): Promise<void> {
    await using operator = new PartitionOperator(this.ensemble.connectString)
    if (this.#mode.group !== undefined) await operator.untilSettled()
    for (const path of ['/data', '/units', '/units/a']) await operator.zk.create(path)
    if (this.#mode.group !== undefined) await operator.place('/units/a', 1)
  }

  async #leader(): Promise<EnsembleMember> {
    const leader = await this.ensemble.awaitLeader()
    if (this.#mode.group !== 1) return leader
    await this.awaitWritable(leader)
    await using operator = new PartitionOperator(leader.address)
    return await leader.program.eventually('the leader of the data group', async () => {
      const { groups } = await operator.ask('overview', {})
      return this.ensemble.running.find(({ id }) => id === groups[1]!.leaderId)
    })
  }

  /** The session stays open, so the last record is an acknowledged node. */
  async #write(count: number): Promise<void> {
    const leader = await this.ensemble.awaitLeader()
    await this.awaitWritable(leader)
    const session = await RawSession.open(leader.port)
    for (let left = count; left > 0; left -= batchCount) await this.#load.write(session, batchCount)
    session.abandon()
  }
}

function configurationOf({ consensus = 'zab', isStored, group }: Mode): readonly string[] {
  const partitions = ['=/units/*', '.groups=1', '.threads=false']
  return [
    'tickTime=200',
    'initLimit=100',
    'syncLimit=50',
    'snapCount=60',
    'preAllocSize=64',
    consensusLine(consensus),
    ...(isStored === true ? storedMode : []),
    ...(group === undefined ? [] : partitions.map((rest) => `quorate.partitions${rest}`)),
  ]
}

function copyData({ from, to }: { readonly from: string; readonly to: string }): void {
  for (const name of ['data', 'log']) {
    rmSync(join(to, name), { recursive: true, force: true })
    cpSync(join(from, name), join(to, name), { recursive: true })
  }
}
