/**
 * One run of `quorate simulate --partitions --crash-steps`: it crashes one party at one step of a move or of a session's close.
 *
 * Consecutive seeds go through all combinations of step and party. In the first pass the crash precedes the step's command. In later
 * passes it comes up to a few milliseconds later, while the command is in flight. The run fails if the step is not reached.
 */
import {
  type CloseStep,
  closeSteps,
  type MoveStep,
  moveSteps,
} from '@quorate/partition/control/steps'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import type { Prng } from '../prng.ts'
import type { SimulationOptions, SimulationResult } from '../simulation.ts'
import { PartitionBed } from './bed/partition-bed.ts'
import type { ScriptedClient } from './bed/scripted-client.ts'
import type { PartitionServer } from './servers/partition-server.ts'
import { create } from './workload/areas.ts'

type Step = MoveStep | CloseStep

/** The processes that can be crashed. All three replicas of the source group are listed, because any may export the subtree. */
const parties = [
  'controller',
  'source leader',
  'first source follower',
  'second source follower',
  'target leader',
  'gateway',
] as const

const steps: readonly Step[] = [...moveSteps, ...closeSteps]

/** The number of seeds in one pass. */
export const stepCrashCount: number = steps.length * parties.length

const moved = '/units/a'
const other = '/units/b'
const source = 1
const target = 2

export function simulateStepCrash(options: SimulationOptions): Promise<SimulationResult> {
  return new StepCrashRun(options).play()
}

class StepCrashRun {
  readonly #step: Step
  readonly #party: (typeof parties)[number]
  readonly #isFirstPass: boolean
  readonly #bed: PartitionBed
  readonly #random: Prng
  /** The client that owns an ephemeral node in each of the two subtrees. */
  readonly #owner: ScriptedClient
  /** The client that watches both subtrees and writes to them continuously. */
  readonly #writer: ScriptedClient
  #hasCrashed = false

  constructor({ seed, consensus, storage = 'memory', trace }: SimulationOptions) {
    const number = (seed + stepCrashCount - 1) % stepCrashCount
    this.#step = steps[number % steps.length]!
    this.#party = parties[Math.floor(number / steps.length)]!
    this.#isFirstPass = seed <= stepCrashCount
    const settings = { leaderDiskLagMs: 0, zxidCounterMax: 0xffff_fffe }
    this.#bed = new PartitionBed({ seed, consensus, storage, trace, settings, voterCount: 5 })
    this.#random = this.#bed.world.random.fork('step crash')
    this.#owner = this.#bed.connect()
    this.#writer = this.#bed.connect()
  }

  play(): Promise<SimulationResult> {
    return this.#bed.play(async () => {
      const bed = this.#bed
      await this.#prepare()
      this.#once(this.#step, () => this.#crash())
      const writing = this.#keepWriting()
      if (closeSteps.some((step) => step === this.#step))
        await this.#owner.ask({ type: 'closeSession' })
      else await this.#move()
      await writing
      for (const client of [this.#owner, this.#writer]) {
        await client.insist({ type: 'setData', path: moved, data: 'last', version: -1 })
        await client.ask({ type: 'closeSession' })
        client.process.kill(false)
      }
      await bed.until(() => bed.chronicle.leftoverSession())
      await bed.settle()
    })
  }

  async #prepare(): Promise<void> {
    await this.#writer.ensure(['/units', moved, other])
    await this.#bed.move(moved, source)
    await this.#bed.move(other, target)
    await this.#writer.ask({ type: 'addWatch', path: '/units', isRecursive: true })
    for (const unit of [moved, other]) {
      await this.#owner.ask(create(`${unit}/lock-`, CreateMode.ephemeralSequential))
      await this.#writer.ask({ type: 'getChildren', path: unit, watch: true })
    }
    await this.#bed.settle()
  }

  /** Moves the subtree. If the step under test occurs only in a failed move, this also makes the move fail. */
  async #move(): Promise<void> {
    const bed = this.#bed
    const endOwner = (): void => bed.endSession(this.#owner.session!)
    if (this.#step === 'thaw') this.#once('drain', endOwner)
    // Before the seal, the close could delete the ephemeral from the copy, which would then be discarded instead of unsealed.
    if (this.#step === 'unseal') this.#once('compare', endOwner)
    if (this.#step === 'abort' || this.#step === 'discard') {
      const hostsOf = (group: number): readonly number[] =>
        bed.chronicle.groupRecords.get(group)!.hosts
      const majority = bed.servers.filter(
        ({ serverId }) => hostsOf(target).includes(serverId) && !hostsOf(source).includes(serverId),
      )
      for (const server of majority) server.switchOff(false)
      await bed.until(() => {
        if (this.#hasCrashed) return undefined
        bed.requestMove(moved, target, bed.leaderOf(0))
        return `step ${this.#step} was not reached`
      })
      for (const server of majority) server.switchOn()
    }
    await bed.move(moved, target)
  }

  #once(awaited: Step, act: () => void): void {
    const { stepObservers } = this.#bed
    const subjects = new Set([moved, formatSessionId(this.#owner.session!)])
    const observer = (step: Step, subject: string): void => {
      if (step !== awaited || !subjects.has(subject)) return
      stepObservers.delete(observer)
      act()
    }
    stepObservers.add(observer)
  }

  /** Writes until some time after the crash. */
  async #keepWriting(): Promise<void> {
    const bed = this.#bed
    const writer = this.#writer
    for (let count = 0; count < 20; count++) {
      const path = this.#random.pick([moved, moved, other])
      void writer.ask({ type: 'setData', path, data: String(count), version: -1 })
      await writer.ask({ type: 'getData', path: this.#random.pick([moved, other]), watch: true })
    }
    await bed.until(() => (this.#hasCrashed ? undefined : `step ${this.#step} was not reached`))
  }

  #crash(): void {
    const step = this.#step
    const { scheduler, world } = this.#bed
    const victim = this.#victim()
    const crash = (): void => {
      world.reported(`PARTITIONS crashes of the ${this.#party}`)
      this.#hasCrashed = true
      victim.end(this.#random.chance(0.5))
    }
    const delayUs = this.#isFirstPass ? 0 : this.#random.below(10_000)
    scheduler.after(delayUs, victim.host.name, 'crashes as the % at %', crash, this.#party, step)
  }

  #victim(): PartitionServer {
    const bed = this.#bed
    const replicasOf = (group: number): readonly PartitionServer[] =>
      bed.servers.filter(({ replicas }) => replicas.has(group))
    const followers = replicasOf(source).filter((server) => server !== bed.leaderOf(source))
    const client = closeSteps.some((step) => step === this.#step) ? this.#owner : this.#writer
    const victimByParty = {
      controller: bed.leaderOf(0),
      'source leader': bed.leaderOf(source),
      'first source follower': followers[0],
      'second source follower': followers[1],
      // The target group has no leader while its majority is down, so fall back to its first replica.
      'target leader': bed.leaderOf(target) ?? replicasOf(target)[0],
      gateway: bed.servers.find(({ host }) => host.name === client.server),
    }
    const victim = victimByParty[this.#party]
    if (victim === undefined) throw new Error(`there is no ${this.#party} at step ${this.#step}`)
    return victim
  }
}
