/** What the applications of `drill.healing` report. */
import type { SessionId } from '@quorate/protocol/txn/zxid'

/** Every server serves, and every client can reach it. */
export interface RecipesDue {
  readonly type: 'recipesDue'
  /** What has just ended. */
  readonly cause: string
  readonly clients: readonly string[]
  /** The delay that each recipe's own options add, such as `settleMs`. */
  readonly delayMsByRecipe: ReadonlyMap<string, number>
}

/** A use of the recipe has ended, which began after the last {@link RecipesDue}. */
export interface RecipeUsed {
  readonly type: 'recipeUsed'
  readonly client: string
  readonly recipe: string
  /** Undefined if the use has succeeded. */
  readonly error?: string
}

/** A job under a lock, leadership, queue item or share has begun or ended. */
export interface JobChanged {
  readonly type: 'jobChanged'
  readonly client: string
  readonly recipe: string
  /** The session in which the job began. */
  readonly session: SessionId
  /** A job is `stopping` from the signal of its loss until it has ended. */
  readonly state: 'running' | 'stopping' | 'ended'
}

/** From now on, the client wants its ephemeral nodes at and below this path to exist. */
export interface NodesKept {
  readonly type: 'nodesKept'
  readonly client: string
  readonly path: string
}

export type HealingObservation = RecipesDue | RecipeUsed | JobChanged | NodesKept
