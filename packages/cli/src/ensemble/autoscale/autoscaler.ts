/**
 * Starts and removes observers until as many run as the leader wants. The leader decides; this class adds no policy of its own.
 * Observers start together with `--join`, and are removed one at a time with `quorate leave`.
 */
import { execFile } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import type { EnsembleError } from '../ensemble-error.ts'
import { connectString, type EnsemblePlan, type MemberPlan } from '../ensemble-plan.ts'
import { clientCredentials } from '../ensemble-tls.ts'
import { loopback } from '../port-choice.ts'
import { SupervisedMember } from '../supervised-member.ts'
import { clockTime, stopDefaultMs, type SupervisorOptions } from '../supervisor.ts'
import type { ObserverSlots } from './observer-slots.ts'
import { readWantedObservers } from './wanted-observers.ts'

export interface AutoscalerOptions extends Omit<
  SupervisorOptions,
  'admin' | 'serverArguments' | 'stopMs'
> {
  /** The voters. */
  readonly plan: EnsemblePlan
  readonly slots: ObserverSlots
}

const pollMs = 1_000
const leaveTimeoutSeconds = 30

export class Autoscaler {
  /** Settles when an observer rejects its configuration. */
  readonly refusal: Promise<EnsembleError>
  readonly #options: AutoscalerOptions
  readonly #refuse: (error: EnsembleError) => void
  readonly #observers = new Map<MemberPlan, SupervisedMember>()
  readonly #stopped = new AbortController()
  #wantedCount: number | undefined
  #lastProblem: string | undefined
  #running: Promise<void> | undefined

  constructor(options: AutoscalerOptions) {
    this.#options = options
    const { promise, resolve } = Promise.withResolvers<EnsembleError>()
    this.refusal = promise
    this.#refuse = resolve
  }

  /** Call this when the voters serve. */
  start(): void {
    if (this.#stopped.signal.aborted) return
    const { plan, slots, say } = this.#options
    const { minObservers, maxObservers } = slots.range
    const members = [...plan.members, ...slots.all.slice(0, maxObservers)]
    say(`autoscaling between ${minObservers} and ${maxObservers} observers`)
    say('  clients with followConfig find new observers by themselves')
    say(`  give other clients every address: ${connectString({ members })}`)
    this.#running = this.#run()
  }

  /** Removes the observers, so that the next start finds only voters. Call this while the voters still run. */
  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#running
    await Promise.all(
      [...this.#observers.values()].map((observer) =>
        observer.mode === undefined ? observer.stop() : this.#remove(observer),
      ),
    )
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped
    while (!signal.aborted) {
      try {
        await this.#reconcile(signal)
        this.#lastProblem = undefined
      } catch (error) {
        const { message } = error as Error
        if (!signal.aborted && message !== this.#lastProblem) this.#say(`cannot scale: ${message}`)
        this.#lastProblem = message
      }
      await delay(pollMs, undefined, { signal }).catch(() => {})
    }
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { slots, plan: voters, folder } = this.#options
    const ports = voters.members.map(({ clientPort }) => clientPort)
    const wanted = await readWantedObservers(ports, voters.tls && clientCredentials(folder.path))
    if (wanted === undefined || signal.aborted) return
    if (wanted.count !== this.#wantedCount && wanted.reason !== undefined) this.#say(wanted.reason)
    this.#wantedCount = wanted.count
    // Clamp the count, because the leader may have published it during an earlier run with another `--autoscale` range.
    const { minObservers, maxObservers } = slots.range
    const count = Math.min(maxObservers, Math.max(minObservers, wanted.count))
    // A surplus observer that is still a member, after a crash or a failed removal, runs again so that it can leave.
    for (const slot of slots.all)
      if (!this.#observers.has(slot) && (slot.id <= count || slots.isUsed(slot))) this.#add(slot)
    const surplus = slots.all
      .flatMap((slot) => this.#observers.get(slot) ?? [])
      .findLast(({ plan, mode }) => plan.id > count && mode !== undefined)
    if (surplus !== undefined) await this.#remove(surplus)
  }

  #add(slot: MemberPlan): void {
    const { slots, command, secureContext } = this.#options
    slots.occupy(slot)
    const observer = new SupervisedMember({
      plan: slot,
      name: nameOf(slot),
      files: slots.filesOf(slot),
      command,
      secureContext,
      stopMs: stopDefaultMs,
      say: (text) => this.#say(text),
    })
    this.#observers.set(slot, observer)
    observer.start()
    void observer.refusal.then(this.#refuse)
    void observer.untilServing().then(() => {
      const address = `${loopback}:${slot.clientPort}`
      return this.#say(
        `${nameOf(slot)} has joined and serves on ${address} (process ${observer.pid})`,
      )
    })
  }

  async #remove(observer: SupervisedMember): Promise<void> {
    const slot = observer.plan
    observer.expectExit()
    const problem = await this.#leave(slot)
    await observer.stop()
    this.#observers.delete(slot)
    if (problem !== undefined) return this.#say(`${nameOf(slot)} could not leave: ${problem}`)
    this.#options.slots.vacate(slot)
    this.#say(`${nameOf(slot)} has left`)
  }

  /** @returns why it failed, or undefined */
  #leave(slot: MemberPlan): Promise<string | undefined> {
    const [program, ...words] = this.#options.command
    const { configuration } = this.#options.slots.filesOf(slot)
    const args = [...words, 'leave', configuration, '--timeout', String(leaveTimeoutSeconds)]
    return new Promise((resolve) => {
      execFile(program, args, (error, _output, errors) =>
        resolve(error === null ? undefined : errors.trim() || error.message),
      )
    })
  }

  #say(text: string): void {
    this.#options.say(`${clockTime()} ${text}`)
  }
}

function nameOf({ id }: MemberPlan): string {
  return `observer ${id}`
}
