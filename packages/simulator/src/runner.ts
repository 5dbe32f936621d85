/**
 * Runs events in virtual time, passes observations to the checkers, and collects the result. A `Simulation` drives it through fixed
 * phases, and a test can drive it with an asynchronous script.
 *
 * 1. A run ends at the first violation. A failed assertion is one, even if its error is caught.
 * 2. Every wait has a bound, and promises that do not let the time advance are reported as a hang.
 */
import type { Checker } from './checkers/checker.ts'
import { CheckerSet } from './checkers/checker-set.ts'
import { isKeeperWrite, writesIn } from './client/operation.ts'
import { EventLog, type LineSink } from './event-log.ts'
import { FaultCounts } from './faults/fault-counts.ts'
import type { Observation } from './history/observation.ts'
import { Network } from './network/network.ts'
import { Prng } from './prng.ts'
import { listenDuring, listenDuringAsync } from './probes/listening.ts'
import { PromiseTurns, runContinuations } from './promise-turns.ts'
import { Scheduler } from './scheduler.ts'
import type { SimulationResult, Violation } from './simulation-result.ts'
import type { StorageChoice } from './store/storage-choice.ts'
import type { Topology } from './topology.ts'
import { usPerMs, type World } from './world.ts'

export interface RunnerOptions {
  readonly seed: number
  readonly storage?: StorageChoice | undefined
  readonly isJournalOff?: boolean | undefined
  readonly hasKeeperApi?: boolean | undefined
  readonly hasBurstClients?: boolean | undefined
  readonly hasLogDirectory?: boolean | undefined
  readonly variesServers?: boolean | undefined
  readonly hasBursts?: boolean | undefined
  readonly isCrowded?: boolean | undefined
  readonly trace?: LineSink | undefined
}

/** Yields whenever promise continuations must run. */
export type Steps<T = void> = Generator<undefined, T>

/** Log codes with which a server reports a misbehaving peer. No network fault can cause them. */
const impossibleCodes: ReadonlySet<string> = new Set([
  'PROPOSAL_GAP',
  'COMMIT_OUT_OF_ORDER',
  'LEADER_BROKEN',
  'SNAP_UNREADABLE',
])

const turnsPerInstantMax = 20_000
const pollMs = 10

export class Runner {
  readonly log: EventLog
  readonly scheduler: Scheduler
  readonly turns: PromiseTurns = new PromiseTurns()
  readonly checkers: CheckerSet = new CheckerSet((name, message) => this.violate(name, message))
  readonly world: World
  readonly network: Network
  /** Whether any event may settle promises. Scripts and partitioned servers do not announce that to {@link turns}. */
  hasPromises = false
  readonly #seed: number
  readonly #reports = new Map<string, number>()
  readonly #outcomes = new Map<string, number>()
  readonly #counts = { replyCount: 0, recoveryCount: 0, leaderCount: 0 }
  protected isSettling = false
  protected onProbe?: (probe: string, hostName: string) => void
  #violation: Violation | undefined
  #replacementOf: ((checkers: CheckerSet) => CheckerSet) | undefined

  constructor(options: RunnerOptions) {
    const { seed, storage, isJournalOff, hasKeeperApi, variesServers, hasBursts, trace } = options
    this.#seed = seed
    this.log = new EventLog(trace)
    this.scheduler = new Scheduler(this.log)
    this.world = {
      scheduler: this.scheduler,
      random: new Prng(`seed ${seed}`),
      faults: new FaultCounts(),
      storage,
      isJournalOff,
      hasKeeperApi,
      hasBurstClients: options.hasBurstClients,
      hasLogDirectory: options.hasLogDirectory,
      variesServers,
      hasBursts,
      isCrowded: options.isCrowded,
      isSettling: () => this.isSettling,
      observe: (observation) => this.observe(observation, this.checkers),
      reported: (code, count = 1) => this.#reported(code, count),
      reachedCount: (probe) => this.#reports.get(`PROBE ${probe}`) ?? 0,
    }
    this.network = new Network(this.world)
    if (options.hasLogDirectory === true) this.#reported('LAYOUT separate dataLogDir', 1)
  }

  get violation(): Violation | undefined {
    return this.#violation
  }

  /** Ends the run. Only the first violation is recorded, because later ones may be its consequences. */
  violate(checker: string, message: string): void {
    const { step, nowUs: atUs } = this.scheduler
    this.#violation ??= { checker, message, step, atUs, tail: this.log.tail }
  }

  get hasReplacedCheckers(): boolean {
    return this.#replacementOf !== undefined
  }

  /** From now on, these checkers take the place of each group's. The usual ones assume that a quorum keeps its data. */
  replaceCheckers(create: () => readonly Checker[]): void {
    const replacements = new Map<CheckerSet, CheckerSet>()
    this.#replacementOf = (checkers) => {
      const replacement =
        replacements.get(checkers) ??
        new CheckerSet((name, message) => this.violate(name, message)).add(create())
      replacements.set(checkers, replacement)
      return replacement
    }
  }

  /** Counts the observation for the result, and passes it to these checkers. */
  observe(observation: Observation, checkers: CheckerSet): void {
    const { type } = observation
    const counts = this.#counts
    if (type === 'replied') {
      counts.replyCount++
      for (const { state } of observation.answer.outcomes ?? []) add(this.#outcomes, state, 1)
      if (this.world.hasKeeperApi === true && observation.operation !== undefined)
        for (const write of writesIn(observation.operation).filter(isKeeperWrite))
          add(this.#reports, `KEEPER ${write.type}`, 1)
    } else if (type === 'recovered') counts.recoveryCount++
    else if (type === 'loaded' && observation.cause === 'recovered') counts.recoveryCount++
    else if (type === 'termStarted' && observation.role === 'leading') counts.leaderCount++
    const current = this.#replacementOf?.(checkers) ?? checkers
    current.observe(observation, this.scheduler.nowUs)
  }

  /** Runs events until the script has ended. */
  run(script: () => Promise<void>): Promise<void> {
    return this.drive(this.#follow(script))
  }

  *#follow(script: () => Promise<void>): Steps {
    let isDone = false
    this.hasPromises = true
    this.spawn(script().then(() => void (isDone = true)))
    yield* this.runUntil(Infinity, () => isDone)
    if (!isDone) this.violate('hang', 'the script waits, and no event is left')
  }

  /** Ends the run if the promise is rejected. */
  spawn(script: Promise<unknown>): void {
    script.catch((error: unknown) => this.#thrown(error))
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.scheduler.after(durationMs * usPerMs, 'script', 'continues', resolve)
    })
  }

  /**
   * Waits until `missing` returns undefined. After `boundMs` the run fails.
   * @param missing describes what has not happened yet
   */
  async until(missing: () => string | undefined, boundMs = 30_000): Promise<void> {
    const deadlineUs = this.scheduler.nowUs + boundMs * usPerMs
    for (let what = missing(); what !== undefined; what = missing()) {
      if (this.scheduler.nowUs > deadlineUs)
        this.violate('liveness', `after ${boundMs} ms, ${what}`)
      await this.sleep(pollMs)
    }
  }

  protected resultOf(topology: Topology): SimulationResult {
    return {
      seed: this.#seed,
      topology,
      hash: this.log.hash,
      steps: this.scheduler.step,
      virtualMs: Math.floor(this.scheduler.nowUs / usPerMs),
      ...this.#counts,
      faultHits: this.world.faults.hits,
      reports: this.#reports,
      outcomes: this.#outcomes,
      violation: this.#violation,
    }
  }

  /** Runs the generator to its end, and runs promise continuations whenever it yields. */
  protected drive(steps: Steps): Promise<void> {
    return listenDuringAsync(this.#heard, () => this.#drive(steps))
  }

  async #drive(steps: Steps): Promise<void> {
    let instantUs = 0
    let turnCount = 0
    while (this.advance(steps)) {
      await runContinuations()
      if (this.scheduler.nowUs > instantUs) turnCount = 0
      instantUs = this.scheduler.nowUs
      if (++turnCount > turnsPerInstantMax)
        this.violate('hang', `${turnsPerInstantMax} events ran without any time passing`)
    }
  }

  /** Resumes the generator, and returns whether it has more to do. Catches any exception from an event, including server assertions. */
  protected advance(steps: Steps): boolean {
    try {
      return listenDuring(this.#heard, () => steps.next()).done !== true
    } catch (error) {
      this.#thrown(error)
      return false
    }
  }

  protected *runUntil(atUs: number, isOver: () => boolean): Steps {
    // Actions between phases, such as resuming a paused client, can also settle promises.
    while (this.turns.isDue || this.#runUntilDue(atUs, isOver)) {
      yield
      this.turns.end()
    }
  }

  /** Runs events until continuations are pending. Returns false when the phase is over. Kept out of the generator for speed. */
  #runUntilDue(atUs: number, isOver: () => boolean): boolean {
    while (this.#violation === undefined && this.scheduler.nowUs < atUs && !isOver()) {
      if (!this.scheduler.runNext()) return false
      if (this.turns.isDue || this.hasPromises) return true
    }
    return false
  }

  readonly #heard = (probe: string, violation?: Error): void => {
    if (violation !== undefined) return this.#thrown(violation)
    this.scheduler.note(this.scheduler.actor, 'reaches %', probe)
    add(this.#reports, `PROBE ${probe}`, 1)
    this.onProbe?.(probe, this.scheduler.actor)
  }

  #thrown(error: unknown): void {
    this.violate('exception', (error instanceof Error && error.stack) || String(error))
  }

  #reported(code: string, count: number): void {
    add(this.#reports, code, count)
    if (impossibleCodes.has(code))
      this.violate(
        'peers',
        `a server reports ${code} about a peer, which no injected fault can cause`,
      )
  }
}

function add(counts: Map<string, number>, name: string, count: number): void {
  counts.set(name, (counts.get(name) ?? 0) + count)
}
