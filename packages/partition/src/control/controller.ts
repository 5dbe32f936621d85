/**
 * Runs the tasks of the root group's leader for one term. It keeps nothing that outlives the term: the next leader continues from the
 * root group's records, and the groups refuse whatever a deposed controller still sends.
 */
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { Balancer } from '../balancer/balancer.ts'
import { rootGroup } from '../model/records.ts'
import { Caller } from './caller.ts'
import { logCheckpoints } from './checkpointer.ts'
import { type ControllerParts, type ControlParts, defaultRetry } from './control-parts.ts'
import { addMissingGroups, maintainGroups } from './group-keeper.ts'
import { GroupProbes } from './group-probes.ts'
import { MoveQueue, sweepLeftoverCopies } from './moves/move-queue.ts'
import { Placer } from './moves/placer.ts'
import { SessionCloser } from './session-closer.ts'

const tickMs = 200

export class Controller {
  readonly #parts: ControlParts
  readonly #moves: MoveQueue
  readonly #placer: Placer
  readonly #closer: SessionCloser
  readonly #balancer: Balancer
  #subscriptions: (() => void)[] = []
  #isPollScheduled = false
  #hasSessionChanged = false

  constructor(parts: ControllerParts) {
    const caller = new Caller(parts)
    this.#parts = { ...parts, caller, probes: new GroupProbes(parts, caller) }
    this.#moves = new MoveQueue(this.#parts)
    this.#placer = new Placer(this.#parts, () => this.#schedulePoll())
    this.#closer = new SessionCloser(this.#parts)
    this.#balancer = new Balancer(parts)
  }

  start(): void {
    this.#parts.caller.after(0, () => void this.#run())
  }

  /** Ends it for good. It sends nothing afterwards. */
  stop(): void {
    this.#parts.caller.cancel()
    this.#balancer.stop()
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    this.#subscriptions = []
  }

  async #run(): Promise<void> {
    const parts = this.#parts
    const { caller, placement, settings } = parts
    while (placement.layout === undefined) {
      const args = { patterns: settings.patterns.texts }
      if (!(await caller.call(rootGroup, 'initialise', args, defaultRetry)).ok)
        await caller.sleep(tickMs)
    }
    await addMissingGroups(parts)
    caller.after(0, () => this.#startTasks())
  }

  #startTasks(): void {
    const parts = this.#parts
    const { placement, probes } = parts
    this.#subscriptions = [
      placement.listen((kind, unit) => {
        if (unit !== undefined) this.#unitChanged(unit)
        else if (kind === 'session') this.#hasSessionChanged = true
        else if (kind !== 'group') return
        this.#schedulePoll()
      }),
      placement.tree.observePaths((bytes, start, end) =>
        this.#placer.pathChanged(utf8Decode(bytes, start, end)),
      ),
    ]
    for (const unit of placement.units.keys()) this.#unitChanged(unit)
    void probes.probeAll().then(() => this.#poll({ isTick: true }))
    void logCheckpoints(parts)
    void maintainGroups(parts)
    void sweepLeftoverCopies(parts)
    this.#balancer.start()
    this.#tick()
  }

  #unitChanged(unit: string): void {
    this.#moves.unitChanged(unit)
    this.#placer.unitChanged(unit)
  }

  #tick(): void {
    this.#parts.probes.probeUnavailable()
    this.#placer.ticked()
    this.#poll({ isTick: true })
    this.#parts.caller.after(tickMs, () => this.#tick())
  }

  /** The changes arrive while the root replica applies a transaction, when nothing may be sent to it. */
  #schedulePoll(): void {
    if (this.#isPollScheduled) return
    this.#isPollScheduled = true
    this.#parts.caller.after(1, () => {
      this.#isPollScheduled = false
      this.#poll({ isTick: false })
    })
  }

  #poll({ isTick }: { readonly isTick: boolean }): void {
    this.#moves.poll()
    this.#placer.poll()
    if (isTick) this.#closer.poll()
    else if (this.#hasSessionChanged) this.#closer.sessionChanged()
    this.#hasSessionChanged = false
  }
}
