/**
 * Finds the scheduled jobs at or below a path, for `quorate jobs` and the console. It only reads.
 *
 * A job is a node with a child `firings`. The record cannot tell a running firing from one whose process has died. A node of that process in
 * the job's lock shows that it is alive. The absence of one shows nothing, because a job need not use the lock.
 */
import { ZooKeeperError } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { parentOf } from '../foundation/container.ts'
import { Limit } from '../foundation/limit.ts'
import { codeOf, unless } from '../foundation/outcome.ts'
import { type Contender, contendersOf } from '../lock/contenders.ts'
import { lockKinds } from '../lock/lock-names.ts'
import { clockName, recordName } from './firing-node.ts'
import { type Firing, type FiringOutcome, parseFirings } from './firing-record.ts'

/** A {@link Firing} in JSON form. What the record lacks is null. */
export interface FiringReport {
  readonly key: string
  readonly id: string
  /** An unfinished firing is `running` if its process holds the job's lock, and `waiting` if it is queued for it. */
  readonly outcome: FiringOutcome | 'running' | 'waiting'
  readonly startedAtMs: number | null
  readonly durationMs: number | null
  readonly attempts: number | null
  readonly reason: string | null
}

export interface JobReport {
  readonly path: string
  /** Why the firings are unknown: the client may not read them, or the value is not a record. */
  readonly problem: 'denied' | 'invalid' | null
  /** Newest first. */
  readonly firings: FiringReport[]
}

export interface JobSurvey {
  /** If true, `jobs` has only the job at the path, with all its firings. Otherwise it has those below the path, each with its last firing. */
  isJob: boolean
  readonly jobs: JobReport[]
  visitedCount: number
  /** The nodes whose children the client may not list. */
  deniedCount: number
  /** Whether nodes were left out because of `nodesMax`, or because their parent has too many children. */
  isPartial: boolean
}

export interface SurveyLimits {
  readonly nodesMax: number
  /** The number of levels below the path. */
  readonly depthMax: number
}

/** A longer list of names may exceed the size of a reply. */
const childrenMax = 10_000
/** Enough to hide the latency, while the replies in flight stay near a megabyte. */
const nodesInFlightMax = 100
/** More contenders than remembered firings are rarely those of the job. */
const contendersMax = 50

/**
 * @param path a job, its node `firings`, or an ancestor of jobs
 * @throws ZooKeeperError NoNode; NoAuth if the path is not a job and its children cannot be listed
 */
export async function surveyJobs(
  zk: BytesClient,
  path: string,
  limits: SurveyLimits,
): Promise<JobSurvey> {
  const job =
    (await readJob(zk, path, Infinity)) ??
    (path.endsWith(`/${recordName}`) ? await readJob(zk, parentOf(path), Infinity) : undefined)
  const survey = { isJob: false, jobs: [], visitedCount: 1, deniedCount: 0, isPartial: false }
  if (job !== undefined) return { ...survey, isJob: true, jobs: [job] }
  await walk(zk, path, limits, survey)
  return survey
}

/** Goes breadth first, so that one large subtree does not hide the jobs near the root. */
async function walk(
  zk: BytesClient,
  root: string,
  { nodesMax, depthMax }: SurveyLimits,
  survey: JobSurvey,
): Promise<void> {
  const queue = [{ path: root, depth: 0 }]
  const visit = async (path: string, depth: number): Promise<void> => {
    const stat = await zk.exists(path)
    if (stat === null) throw new ZooKeeperError('NoNode', { path })
    if (stat.numChildren === 0) return
    const job = depth === 0 ? undefined : await readJob(zk, path, 1)
    if (job !== undefined) survey.jobs.push(job)
    if (depth === depthMax) return
    const ownNames = job === undefined ? [] : [recordName, clockName]
    const isFull = queue.length === nodesMax && stat.numChildren > ownNames.length
    if (stat.numChildren > childrenMax || isFull) survey.isPartial = true
    else
      for (const name of (await zk.children(path)).toSorted()) {
        if (ownNames.includes(name)) continue
        if (queue.length === nodesMax) survey.isPartial = true
        else queue.push({ path: childPath(path, name), depth: depth + 1 })
      }
  }
  const visitDescendant = async (path: string, depth: number): Promise<void> => {
    try {
      await unless(visit(path, depth), 'NoNode')
    } catch (error) {
      if (codeOf(error) !== 'NoAuth') throw error
      survey.deniedCount++
    }
  }
  await visit(root, 0)
  while (survey.visitedCount < queue.length) {
    const batch = queue.slice(survey.visitedCount, survey.visitedCount + nodesInFlightMax)
    survey.visitedCount += batch.length
    await Promise.all(batch.map(({ path, depth }) => visitDescendant(path, depth)))
  }
  survey.jobs.sort((a, b) => (a.path < b.path ? -1 : 1))
}

/** @returns undefined if the node is not a job */
async function readJob(
  zk: BytesClient,
  path: string,
  countMax: number,
): Promise<JobReport | undefined> {
  let firings: readonly Firing[]
  try {
    const recordPath = childPath(path, recordName)
    const { value, stat } = await zk.getWithStat(recordPath)
    // Such a node is a job that has this name, or a parent of jobs.
    if (stat.dataLength === 0 && stat.numChildren > 0) return undefined
    firings = parseFirings(value === null ? '' : utf8Decode(value, 0, value.length), recordPath)
  } catch (error) {
    if (codeOf(error) === 'NoNode') return undefined
    if (codeOf(error) === 'InvalidValue') return { path, problem: 'invalid', firings: [] }
    if (codeOf(error) !== 'NoAuth') throw error
    // Outside its grants, a client is refused whether or not the node exists.
    const isThere = (await zk.children(path)).includes(recordName)
    return isThere ? { path, problem: 'denied', firings: [] } : undefined
  }
  const shown = firings.slice(0, countMax)
  const queue = shown.some((it) => it.outcome === 'unfinished') ? await lockQueue(zk, path) : []
  return { path, problem: null, firings: reportsOf(shown, queue) }
}

async function lockQueue(zk: BytesClient, path: string): Promise<readonly Contender[]> {
  using limit = Limit.ofCall(zk.world, {}, { op: 'contenders', path })
  return (await unless(contendersOf(zk, path, lockKinds, limit, contendersMax), 'NoAuth')) ?? []
}

/**
 * Several processes may have one ID, such as a container and its restart. So each contender accounts for one firing, the newest first, and
 * for none that precedes a completed run of its ID.
 * @param firings newest first
 */
function reportsOf(firings: readonly Firing[], queue: readonly Contender[]): FiringReport[] {
  let unmatched = queue
  return firings.map(({ key, id, outcome, startedAt, durationMs, attempts, reason }) => {
    const own = outcome === 'unfinished' ? unmatched.findLast((it) => it.id === id) : undefined
    const hasRun = outcome === 'succeeded' || outcome === 'failed'
    unmatched = unmatched.filter((it) => it !== own && !(hasRun && it.id === id))
    const liveOutcome = own === queue[0] ? 'running' : 'waiting'
    return {
      key,
      id,
      outcome: own === undefined ? outcome : liveOutcome,
      startedAtMs: startedAt?.getTime() ?? null,
      durationMs: durationMs ?? null,
      attempts: attempts ?? null,
      reason: reason ?? null,
    }
  })
}
