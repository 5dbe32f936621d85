/** The processes of a run that read streams or use recipes. */
import { Host } from '../host.ts'
import type { Network } from '../network/network.ts'
import type { Prng } from '../prng.ts'
import type { PromiseTurns } from '../promise-turns.ts'
import { guardedRoot, readerName } from '../workload/guarded.ts'
import { membersRoot } from '../workload/members.ts'
import { pairsRoot } from '../workload/pairs.ts'
import { queueRoot } from '../workload/queue.ts'
import { shortLivedRoot } from '../workload/short-lived.ts'
import { watchedRoot } from '../workload/watchers.ts'
import type { World } from '../world.ts'
import type { ApplicationParts } from './application-process.ts'
import { BurstClient } from './burst-client.ts'
import type { ClientProcess } from './client-process.ts'
import { DataClient } from './data-client.ts'
import { MemberClient } from './member-client.ts'
import { RecipeClient } from './recipe-client.ts'
import { StreamClient, type StreamPlan } from './stream-client.ts'

/** The number of processes of each kind. If a count is undefined, the seed decides. */
export interface ApplicationCounts {
  /** Processes that use the lock and leader election recipes. */
  readonly recipeClientCount: number | undefined
  /** Processes that use the data recipes, such as queues and counters. */
  readonly dataClientCount: number | undefined
  /** Processes that use the membership recipes. */
  readonly memberClientCount: number | undefined
  /** Processes that make hundreds of writes at once. */
  readonly burstClientCount?: number | undefined
  /** Processes that read change streams. If a count is given, even 0, the servers retain changes. */
  readonly streamClientCount?: number | undefined
}

/** For runs without such processes, which therefore need no promises. */
export const noApplications: Readonly<Record<keyof ApplicationCounts, 0>> = {
  recipeClientCount: 0,
  dataClientCount: 0,
  memberClientCount: 0,
  burstClientCount: 0,
  streamClientCount: 0,
}

interface Surroundings {
  readonly world: World
  readonly network: Network
  readonly turns: PromiseTurns
  readonly servers: readonly string[]
  /** The default suits the standard workloads. */
  readonly streamPlan?: StreamPlan | undefined
}

interface Kind {
  readonly name: string
  readonly count: number
  readonly random: Prng
  readonly thinkMs: readonly [number, number]
  readonly create: (host: Host, parts: ApplicationParts) => ClientProcess
}

const standardStreamPlan: StreamPlan = {
  paths: [
    '/',
    '/',
    guardedRoot,
    guardedRoot,
    pairsRoot,
    membersRoot,
    queueRoot,
    shortLivedRoot,
    watchedRoot,
  ],
  lifeMsMax: 1_500,
}

export function createApplications(
  surroundings: Surroundings,
  asked: ApplicationCounts,
): readonly ClientProcess[] {
  const { random } = surroundings.world
  const { streamPlan = standardStreamPlan } = surroundings
  const kinds: readonly Kind[] = [
    {
      name: 'contender',
      count: asked.recipeClientCount ?? 0,
      random: random.fork('recipe clients'),
      thinkMs: [10, 300],
      create: (host, parts) => new RecipeClient(host, parts),
    },
    {
      name: 'data',
      count: asked.dataClientCount ?? 0,
      random: random.fork('data clients'),
      thinkMs: [300, 2_400],
      create: (host, parts) => new DataClient(host, parts),
    },
    {
      name: 'member',
      count: asked.memberClientCount ?? 0,
      random: random.fork('member clients'),
      thinkMs: [300, 2_400],
      create: (host, parts) => new MemberClient(host, parts),
    },
    {
      name: 'burst',
      count: asked.burstClientCount ?? 0,
      random: random.fork('burst clients'),
      thinkMs: [1_500, 4_000],
      create: (host, parts) => new BurstClient(host, parts),
    },
    {
      name: readerName,
      count: asked.streamClientCount ?? (surroundings.world.isJournalOff === true ? 0 : 1),
      random: random.fork('stream clients'),
      thinkMs: [streamPlan.lifeMsMax / 4, streamPlan.lifeMsMax],
      create: (host, parts) => new StreamClient(host, parts, streamPlan),
    },
  ]
  return kinds.flatMap((kind) => createKind(surroundings, kind))
}

function createKind(
  { world, network, turns, servers }: Surroundings,
  { name, count, random, thinkMs, create }: Kind,
): readonly ClientProcess[] {
  return Array.from({ length: count }, (_, at) => {
    const host = new Host(`${name}${at + 1}`, world.scheduler)
    network.addHost(host)
    const settings = {
      servers,
      sessionTimeoutMs: random.between(600, 3_000),
      acceptsReadOnly: false,
      depthMax: 1,
      burstChance: 0,
      thinkMostMs: random.between(...thinkMs),
    }
    return create(host, { world, network, settings, turns })
  })
}
