/**
 * Real rules and trees behind a network in virtual time. With `faultRate`, a call fails, and takes effect at once, seconds later or
 * never. Channels in the simulator keep their order, so they seldom deliver a command as late as this does.
 */
import { setImmediate } from 'node:timers/promises'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { Controller } from '../../src/control/controller.ts'
import type { StepObserver } from '../../src/control/steps.ts'
import { partitionDefaults } from '../../src/model/settings.ts'
import type { CallOptions, Groups } from '../../src/ports/groups.ts'
import { TreePlacement } from '../../src/rules/tree-placement.ts'
import { isCommand } from '../../src/rules/commands/arguments.ts'
import { copyOf, incomingCopies } from '../../src/rules/control-keys.ts'
import { UnitDigest } from '../../src/transfer/unit-digest.ts'
import { UnitExporter } from '../../src/transfer/unit-exporter.ts'
import { unitSize } from '../../src/transfer/unit-size.ts'
import { patterns, RuledGroup } from '../rules/ruled-group.ts'
import { VirtualEnvironment } from '../virtual-environment.ts'

const unavailable = { ok: false, refusal: 'unavailable', message: 'No leader.' }

export class UnreliableGroups extends VirtualEnvironment {
  faultRate = 0
  readonly down = new Set<number>()
  readonly groupsById = new Map([[0, new RuledGroup(0)]])
  readonly root = this.group(0)
  readonly placement = new TreePlacement({ tree: () => this.root.tree })
  readonly environment = this
  readonly groups: Groups
  /** Runs after every command. */
  check = (): void => {}
  readonly #exports = new Map<string, { id: number; sequence: number; exporter: UnitExporter }>()
  #seed: number

  constructor(seed = 1) {
    super()
    this.#seed = seed
    this.groups = {
      call: (id, name, args, done, options) =>
        this.#call(id, { name, args, ...options } as Call, done),
      barrier: (id, done) => void this.after(1, () => done(!this.down.has(id))),
      position: (id) => this.group(id).tree.position,
      openLane: () => {
        throw new Error('The controller opens no lanes.')
      },
    }
  }

  group(id: number): RuledGroup {
    if (!this.groupsById.has(id)) this.groupsById.set(id, new RuledGroup(id))
    return this.groupsById.get(id)!
  }

  ownerOf(unit: string): number {
    return this.placement.units.get(unit)?.group ?? 0
  }

  get isMoving(): boolean {
    return [...this.placement.units.values()].some(({ move }) => move !== undefined)
  }

  override random(): number {
    return (this.#seed = (this.#seed * 48_271) % 2_147_483_647) / 2_147_483_647
  }

  control(groupCount: number, observer?: StepObserver): Controller {
    const { environment, groups, placement } = this
    const settings = { ...partitionDefaults, patterns, groups: groupCount }
    // Every group has its only replica on server 1, so all of them are equally durable.
    const health = () => ({
      groups: [0, ...placement.groups.map(({ id }) => id)].map((id) => ({
        id,
        voters: [1],
        inSync: [1],
      })),
      members: [1],
      excluded: [],
      replicas: 1,
    })
    const parts = {
      environment,
      groups,
      placement,
      settings,
      voters: () => [1],
      excludedServers: () => [],
      health,
      observer,
    }
    const controller = new Controller(parts)
    controller.start()
    return controller
  }

  /** Fails after two minutes of virtual time. */
  async until(isMet: () => boolean): Promise<void> {
    const limitMs = this.nowMs + 120_000
    while (!isMet()) {
      if (this.nextTimerAtMs > limitMs) throw new Error(`Never true: ${isMet.toString()}`)
      this.run(this.nextTimerAtMs - this.nowMs)
      await setImmediate()
    }
  }

  async pass(durationMs: number): Promise<void> {
    let isOver = false
    this.after(durationMs, () => (isOver = true))
    await this.until(() => isOver)
  }

  #call(id: number, call: Call, answer: (outcome: never) => void): void {
    const done = answer as (outcome: unknown) => void
    this.after(1, () => {
      if (this.down.has(id)) return done(unavailable)
      if (this.random() >= this.faultRate) return done(this.#execute(id, call))
      const delayMs = [0, 3, 20, 2_000, undefined][Math.floor(5 * this.random())]
      if (delayMs !== undefined) this.after(delayMs, () => this.#execute(id, call))
      done(unavailable)
    })
  }

  #execute(id: number, call: Call): unknown {
    const group = this.group(id)
    group.nowMs = this.nowMs
    if (!isCommand(call.name)) return this.#query(id, call)
    const outcome = group.call(call.name, call.args, call.payload)
    this.check()
    return outcome
  }

  #query(id: number, { name, args }: Call): unknown {
    const { tree } = this.group(id)
    if (name === 'incomingCopies') return { ok: true, value: { copies: incomingCopies(tree) } }
    if (name === 'status')
      return { ok: true, value: { position: tree.position, zxid: tree.lastZxid } }
    if (name === 'exportPage') return this.#export(id, args)
    if (name === 'endExport') return { ok: true, value: {} }
    if (name !== 'unitDigest') return unavailable
    if (copyOf(tree, args.unit)?.attempt !== args.attempt)
      return { ...unavailable, refusal: 'busy' }
    const scan = new UnitDigest(tree, args.unit)
    const digest = scan.advance(Infinity)
    scan.close()
    const owners = [...tree.znodes.ephemeralOwners()].filter((owner) =>
      tree.znodes
        .ephemeralPaths(owner)
        .some((path) => patterns.unitOf(String.fromCharCode(...path)) === args.unit),
    )
    const { nodeCount } = unitSize(tree, args.unit)
    return { ok: true, value: { digest, nodeCount, owners: owners.map(formatSessionId) } }
  }

  #export(group: number, { unit, id, sequence }: Call['args']): unknown {
    const { tree } = this.group(group)
    const key = `${group}${unit}`
    if (sequence === 0) {
      this.#exports.get(key)?.exporter.close()
      const exporter = new UnitExporter(tree, unit, { pageBytesMax: 400 })
      this.#exports.set(key, { id, sequence, exporter })
    }
    const open = this.#exports.get(key)
    if (open === undefined || open.id !== id || open.sequence !== sequence)
      return { ...unavailable, refusal: 'stale' }
    open.sequence++
    const payload = open.exporter.nextPage()
    const remainingCount = open.exporter.isDrained ? 0 : 1
    return {
      ok: true,
      value: { remainingCount, isWalked: open.exporter.isWalked, position: tree.position },
      payload,
    }
  }
}

interface Call extends CallOptions {
  readonly name: string
  readonly args: { unit: string; attempt: number; id: number; sequence: number }
}
