/**
 * Runs seeds of the default mix with a mutant, until a checker finds something.
 *
 * 1. A seed that finds something counts only when the same seed finds nothing without the mutant.
 * 2. The process that has the mutant does nothing else; the mutant is in its environment only.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { performance } from 'node:perf_hooks'
import type { RunRequest } from '../../src/run-request.ts'
import type { SimulationResult } from '../../src/simulation.ts'
import { compileCache, lowCpuFlags } from '../../../../scripts/test-runner.ts'
import type { Mutant } from './mutant.ts'
import { mutantVariable } from './mutant-variable.ts'

export type SearchRequest = RunRequest & Pick<Mutant, 'scenario' | 'race'>

export interface SearchOptions {
  readonly firstSeed?: number
  /** The distance between seeds. Default 1. */
  readonly seedStep?: number
  /** Seeds to try, at most. */
  readonly seedCount: number
  /** No seed is begun after so much real time. */
  readonly wallMsMax: number
  /** Of every run; all else is as the simulator has it by default. */
  readonly durationMs?: number | undefined
}

export interface Search {
  /** Undefined: nothing was found. */
  readonly found:
    | { readonly seed: number; readonly checker: string; readonly message: string }
    | undefined
  readonly seedCount: number
  /** Of all seeds that were tried. */
  readonly simulatedMs: number
  /** Of their runs alone, with the start of the process. */
  readonly wallMs: number
  /** Seeds that did not come to an end. */
  readonly endlessSeeds: readonly number[]
}

const workerUrl = new URL('./search-worker.ts', import.meta.url)
const hookUrl = new URL('./loader-hook.ts', import.meta.url)
/** See {@link Mutant.hasRecipes}. */
const recipeMix = { recipeClientCount: 5, dataClientCount: 3 }
/** See {@link Mutant.hasMembers}. */
const memberMix = { clientCount: 1, realClientCount: 0, memberClientCount: 3 }
/** See {@link Mutant.hasStreams}. */
const streamMix = { streamClientCount: 4, clientCount: 4, loadPerSecond: 80, durationMs: 6_000 }
/** See {@link Mutant.hasFloods}. */
const floodMix = { floodClientCount: 2, clientCount: 4, loadPerSecond: 40, durationMs: 3_000 }
/** See {@link Mutant.hasTenants}. */
const tenantMix = { tenantClientCount: 3, clientCount: 2, loadPerSecond: 30, durationMs: 3_000 }
/** See {@link Mutant.hasSteadyLoad}. A run that specifies its clients has no bursts. */
const steadyMix = { clientCount: 12 }
/** A run that takes longer is given up. */
const runWallMsMax = 120_000

/** A process that runs seeds, one at a time. */
export class SeedProcess {
  readonly #child: ChildProcess

  constructor(mutant: Mutant | undefined) {
    const hook = mutant === undefined ? [] : ['--import', hookUrl.href]
    this.#child = fork(workerUrl, {
      serialization: 'advanced',
      execArgv: ['--conditions=source', '--no-warnings', ...lowCpuFlags, ...hook],
      env: {
        NODE_COMPILE_CACHE: compileCache,
        ...process.env,
        [mutantVariable]: mutant?.name ?? '',
      },
    })
  }

  /** @returns undefined when the run does not come to an end */
  async run(request: SearchRequest): Promise<SimulationResult | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<SimulationResult | undefined>()
    const ended = (code: number | null): void =>
      reject(new Error(`the process of seed ${request.seed} ended with ${code}`))
    const timer = setTimeout(() => resolve(undefined), runWallMsMax)
    this.#child.once('message', resolve)
    this.#child.once('exit', ended)
    this.#child.send(request)
    try {
      return await promise
    } finally {
      clearTimeout(timer)
      this.#child.off('message', resolve)
      this.#child.off('exit', ended)
    }
  }

  end(): void {
    this.#child.kill()
  }
}

/** Checks that seeds pass without a mutant. */
export class Controls {
  readonly #isCleanByRun = new Map<string, Promise<boolean>>()
  #process: SeedProcess | undefined
  #last: Promise<unknown> = Promise.resolve()

  isClean(request: SearchRequest): Promise<boolean> {
    const key = JSON.stringify(request)
    const known = this.#isCleanByRun.get(key)
    if (known !== undefined) return known
    const isClean = this.#last.then(async () => {
      this.#process ??= new SeedProcess(undefined)
      const result = await this.#process.run(request)
      // The late result of this run would be mistaken for that of the next.
      if (result === undefined) this.end()
      return result !== undefined && result.violation === undefined
    })
    this.#last = isClean
    this.#isCleanByRun.set(key, isClean)
    return isClean
  }

  end(): void {
    this.#process?.end()
    this.#process = undefined
  }
}

/** @param controls undefined: somebody else sees to it that seeds find nothing without a mutant */
export async function search(
  mutant: Mutant,
  controls: Controls | undefined,
  options: SearchOptions,
): Promise<Search> {
  const { firstSeed = 1, seedStep = 1, seedCount, wallMsMax, durationMs } = options
  const startMs = performance.now()
  const endlessSeeds: number[] = []
  let simulatedMs = 0
  let wallMs = 0
  let tried = 0
  let found: Search['found']
  let seeds = new SeedProcess(mutant)
  try {
    while (found === undefined && tried < seedCount && performance.now() - startMs < wallMsMax) {
      const request = {
        seed: firstSeed + seedStep * tried++,
        topology: {},
        consensus: mutant.consensus,
        scenario: mutant.scenario,
        race: mutant.race,
        autopilot: mutant.hasAutopilot,
        partitions: mutant.hasPartitions,
        backups: mutant.hasBackups === true,
        storage: mutant.storage,
        workload: mutant.workload,
        faultNames: mutant.faultNames,
        durationMs,
        ...(mutant.hasSteadyLoad === true ? steadyMix : {}),
        ...(mutant.hasRecipes === true ? recipeMix : {}),
        ...(mutant.hasMembers === true ? memberMix : {}),
        ...(mutant.hasFloods === true ? floodMix : {}),
        ...(mutant.hasTenants === true ? tenantMix : {}),
        streamClientCount: mutant.hasDefaultReaders === true ? undefined : 0,
        ...(mutant.hasStreams === true ? streamMix : {}),
      }
      const runStartMs = performance.now()
      const result = await seeds.run(request)
      wallMs += performance.now() - runStartMs
      if (result === undefined) {
        endlessSeeds.push(request.seed)
        seeds.end()
        seeds = new SeedProcess(mutant)
        continue
      }
      simulatedMs += result.virtualMs
      const { violation } = result
      if (violation !== undefined && (controls === undefined || (await controls.isClean(request))))
        found = { seed: request.seed, checker: violation.checker, message: violation.message }
    }
  } finally {
    seeds.end()
  }
  return { found, seedCount: tried, simulatedMs, wallMs, endlessSeeds }
}
