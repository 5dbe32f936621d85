/** Kills a server during a phase. It suspends the process first, so that the phase of each kill is known rather than assumed. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Random } from '../differential/random.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { isInPhase, type Phase, phases } from './store-files.ts'

export interface PhaseKills {
  /** Kills during the phase. */
  hits: number
  /** Kills that came after it. Their rounds are checked too, and then repeated. */
  misses: number
}

const timeoutMs = 90_000

export class PhaseKiller {
  readonly kills: ReadonlyMap<Phase, PhaseKills> = new Map(
    phases.map((it) => [it, { hits: 0, misses: 0 }]),
  )
  readonly #random: Random
  /** The longest wait between the start of a phase and the kill. It adapts to the length of the phase. */
  readonly #waitMostMs = new Map<Phase, number>()

  constructor(random: Random) {
    this.#random = random
  }

  /** For a phase that recurs under load. */
  async killDuring(member: EnsembleMember, phase: Phase): Promise<void> {
    for (const deadline = performance.now() + timeoutMs; ; member.resume()) {
      await this.#awaitPhase([member], phase, deadline, () => false)
      if (await this.#suspendInPhase(member, phase, 2)) break
    }
    await member.kill()
    this.kills.get(phase)!.hits++
  }

  /** For a phase that one of these starting servers passes once before it serves. */
  async killStarting(
    members: readonly EnsembleMember[],
    phase: Phase,
  ): Promise<{ readonly victim: EnsembleMember; readonly isHit: boolean }> {
    let hasEnded = false
    // A server that fails to start fails again when the round restarts it.
    const serving = Promise.allSettled(members.map((member) => member.awaitServing())).then(
      () => (hasEnded = true),
    )
    const deadline = performance.now() + timeoutMs
    const victim = (await this.#awaitPhase(members, phase, deadline, () => hasEnded)) ?? members[0]!
    const isHit = victim.isRunning && (await this.#suspendInPhase(victim, phase, 60))
    await Promise.all(members.map((member) => member.kill()))
    await serving
    this.kills.get(phase)![isHit ? 'hits' : 'misses']++
    return { victim, isHit }
  }

  async #awaitPhase(
    members: readonly EnsembleMember[],
    phase: Phase,
    deadline: number,
    hasEnded: () => boolean,
  ): Promise<EnsembleMember | undefined> {
    for (; !hasEnded(); await delay(1)) {
      const found = members.find((member) => member.isRunning && isInPhase(member, phase))
      if (found !== undefined) return found
      const ended = members.find(({ isRunning }) => !isRunning)
      if (ended !== undefined) throw new Error(`${ended.name} has exited:\n${ended.log()}`)
      if (performance.now() > deadline)
        throw new Error(`No ${phase} was seen within ${timeoutMs} ms:\n${members[0]!.log()}`)
    }
    return undefined
  }

  async #suspendInPhase(member: EnsembleMember, phase: Phase, firstMs: number): Promise<boolean> {
    const mostMs = this.#waitMostMs.get(phase) ?? firstMs
    const waitMs = this.#random.below(Math.ceil(mostMs))
    if (waitMs > 0) await delay(waitMs)
    await member.suspend()
    const isHit = isInPhase(member, phase)
    this.#waitMostMs.set(phase, Math.max(1, mostMs * (isHit ? 1.25 : 0.3)))
    return isHit
  }
}
