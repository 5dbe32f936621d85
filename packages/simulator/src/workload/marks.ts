/** Creates *marks*: nodes that are never changed or deleted, so that a restored tree shows exactly which of these writes it has. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Operation } from '../client/operation.ts'
import type { Prng } from '../prng.ts'
import type { Workload } from './workload.ts'

const markPattern = /\/marks\/\d+-\d+$/

export function isMark(path: string): boolean {
  return markPattern.test(path)
}

export class Marks implements Workload {
  readonly #random: Prng
  readonly #ensemble: number
  readonly #parents: readonly string[]
  readonly #existing = new Set<string>()
  #count = 0

  /** @param areas the nodes below which the marks are, which may belong to different groups */
  constructor(random: Prng, ensemble: number, areas: readonly string[]) {
    this.#random = random
    this.#ensemble = ensemble
    this.#parents = areas.map((area) => `${area}/marks`)
  }

  next(): Operation {
    const parent = this.#random.pick(this.#parents)
    const create = { type: 'create', data: '', mode: CreateMode.persistent } as const
    if (!this.#existing.has(parent)) return { ...create, path: parent }
    const name = `${this.#ensemble}-${++this.#count}`
    // Its reply has a Stat, whose zxid serves as a fencing token.
    if (this.#random.chance(0.1)) return { type: 'setData', path: parent, data: name, version: -1 }
    return { ...create, path: `${parent}/${name}` }
  }

  answered(operation: Operation, err: number): void {
    if (operation.type !== 'create' || isMark(operation.path)) return
    if (err === ErrorCode.Ok || err === ErrorCode.NodeExists) this.#existing.add(operation.path)
  }
}
