/** Fires a job that has a period. Each process's timer has its own phase and rate, and its clock jumps. */
import { oncePerFiring } from '@quorate/recipes'
import { type JobParts, type MemberJob, memberRoot, waitMsMax } from './member-job.ts'

export const periodicJob: { readonly path: string; readonly everyMs: number } = {
  path: `${memberRoot}/periodic`,
  everyMs: 200,
}

/** How often a jump of the process's clock makes its timer fire at once or late. */
const jumpChance = 0.2

export function firePeriodically(parts: JobParts): MemberJob {
  const { client, zk, random, observe, pause } = parts
  const { path, everyMs } = periodicJob
  const id = `${client}-${zk.sessionId}`
  const firings = oncePerFiring(zk, path, { id, everyMs })
  const intervalMs = random.pick([everyMs / 2, everyMs])
  const fired = { type: 'fired', client, id, path } as const
  parts.loop(async () => {
    await pause(random.chance(jumpChance) ? random.below(2 * everyMs) : intervalMs)
    const hasRun = await firings.run(({ key }) => observe({ ...fired, key, hasRun: true }), {
      deadlineMs: waitMsMax,
    })
    if (!hasRun) observe({ ...fired, key: undefined, hasRun })
  })
  return { rest: () => ({}) }
}
