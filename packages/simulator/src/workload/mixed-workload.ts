import type { Answer, Operation } from '../client/operation.ts'
import type { Prng } from '../prng.ts'
import { Barriers } from './barriers.ts'
import { KeeperWrites } from './keeper-writes.ts'
import { Members } from './members.ts'
import { Pairs } from './pairs.ts'
import { Queue } from './queue.ts'
import { type ReconfigurationSettings, Reconfigurations } from './reconfigurations.ts'
import { Readers } from './readers.ts'
import { Registers, registersRoot } from './registers.ts'
import { Quotas } from './quotas.ts'
import { SessionLife } from './session-life.ts'
import { ShortLived } from './short-lived.ts'
import { Subtrees } from './subtrees.ts'
import { Watchers } from './watchers.ts'
import type { Workload } from './workload.ts'

/** Mixes workloads in proportion to their weights. */
export class MixedWorkload implements Workload {
  readonly #random: Prng
  readonly #choices: readonly Workload[]
  /** The workload of each unanswered operation. Weak keys would cost the garbage collector more than leaking the few never answered. */
  readonly #asker = new Map<Operation, Workload>()

  constructor(random: Prng, weights: readonly (readonly [Workload, number])[]) {
    this.#random = random
    this.#choices = weights.flatMap(([workload, weight]) =>
      Array.from({ length: weight }, () => workload),
    )
  }

  next(client: string): Operation | undefined {
    const workload = this.#random.pick(this.#choices)
    const operation = workload.next(client)
    if (operation !== undefined) this.#asker.set(operation, workload)
    return operation
  }

  answered(operation: Operation, err: number, answer: Answer): void {
    const asker = this.#asker.get(operation)
    if (asker === undefined) return
    this.#asker.delete(operation)
    asker.answered(operation, err, answer)
  }
}

/** What workloads need to know about the run. */
export interface WorkloadParts {
  /** Undefined where there is no membership to change. */
  readonly reconfiguration?: ReconfigurationSettings | undefined
  /** Whether a client must now send a request that needs a quorum, because the faults ended long ago and it has sent none. */
  readonly isOverdue?: (client: string) => boolean
  /** Whether a client can send the writes of ClickHouse Keeper. Undefined where the servers do not accept them. */
  readonly isKeeperClient?: ((client: string) => boolean) | undefined
  /** Whether a client sends requests directly, without the client library. By default all do. */
  readonly isMinimalClient?: (client: string) => boolean
}

interface Kind {
  readonly weight: number
  readonly create: (
    random: Prng,
    parts: WorkloadParts & { readonly registers: Registers },
  ) => Workload | undefined
}

/** Weight multipliers, so that different workloads dominate in different runs. */
const shares = [1, 2, 2, 2, 6]
const herdChance = 0.5

const kinds: Readonly<Record<string, Kind>> = {
  registers: {
    weight: 12,
    create: (random, { registers }) => registersAndBarriers(random, registers),
  },
  queue: { weight: 4, create: (random) => new Queue(random) },
  members: { weight: 5, create: (random) => new Members(random) },
  pairs: { weight: 4, create: (random) => new Pairs(random) },
  watches: { weight: 5, create: (random) => new Watchers(random) },
  quotas: { weight: 2, create: (random) => new Quotas(random) },
  'short-lived': { weight: 2, create: (random) => new ShortLived(random) },
  sessions: { weight: 1, create: (random) => new SessionLife(random) },
  reconfiguration: {
    weight: 1,
    create: (random, { reconfiguration }) =>
      reconfiguration === undefined ? undefined : new Reconfigurations(random, reconfiguration),
  },
  keeper: {
    weight: 24,
    create: (random, { isKeeperClient }) =>
      isKeeperClient && new KeeperWrites(random, '/subtree', isKeeperClient),
  },
  subtrees: {
    weight: 4,
    create: (random, { isMinimalClient }) => new Subtrees(random, isMinimalClient),
  },
}

function registersAndBarriers(random: Prng, registers: Registers): Workload {
  return new MixedWorkload(random.fork('mix'), [
    [registers, 2],
    [new Barriers(random.fork('barriers'), registers), 1],
  ])
}

/** The names that {@link createWorkload} accepts. */
export const workloadNames: readonly string[] = Object.keys(kinds)

/** Creates the named workload or, without a name, a mix of all workloads with weights drawn from the seed. */
export function createWorkload(random: Prng, name?: string, parts: WorkloadParts = {}): Workload {
  const chosen: [Workload, number][] = []
  const drawn = random.fork('shares')
  const registers = new Registers(random.fork('values of registers'))
  for (const [kind, { weight, create }] of Object.entries(kinds)) {
    const share = weight * drawn.pick(shares)
    if (name !== undefined && kind !== name) continue
    const workload = create(random.fork(kind), { ...parts, registers })
    if (workload !== undefined) chosen.push([workload, share])
  }
  if (chosen.length === 0)
    throw new Error(`the workload "${name}" does not exist or does not apply to this topology`)
  const others = new MixedWorkload(random.fork('mix'), chosen)
  if (name !== undefined) return others
  const reads = new Barriers(random.fork('readers'), registers)
  const all = new Readers(random.fork('who reads'), { reads, others }, parts.isOverdue)
  return random.fork('herd').chance(herdChance) ? withHerd(all) : all
}

/** Every minimal client also watches all registers, so that a server has more events than fit into one slice. */
function withHerd(workload: Workload): Workload {
  return {
    opening: () => [{ type: 'addWatch', path: registersRoot, isRecursive: true }],
    next: (client) => workload.next(client),
    answered: (operation, err, answer) => workload.answered(operation, err, answer),
  }
}
