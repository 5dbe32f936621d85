/** `quorate jobs`: the recent firings of a scheduled job, or the last firing of each job in a subtree. */
import { childPath } from '@quorate/client/nodes/subtree'
import { printableJson } from '@quorate/log/tools/printable-text'
import { counted, formatDuration, formatTime } from '@quorate/protocol/platform/message-parts'
import {
  type FiringReport,
  type JobReport,
  type JobSurvey,
  surveyJobs,
} from '@quorate/recipes/firing/job-survey'
import type { Command } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import { printLines } from '../terminal/text-output.ts'
import { defineScript, inSession, scriptArgumentsOf, scriptOptions } from './script-command.ts'
import { exitCodesWith, ScriptError } from './script-error.ts'

/** Ends the search within seconds, even if it starts at the root of a large tree. */
const limits = { nodesMax: 10_000, depthMax: Infinity }
const heading = ['STARTED', 'REPLICA', 'DURATION', 'OUTCOME', 'ATTEMPTS', 'KEY']
const remarks = { denied: '(no permission)', invalid: '(invalid record)', none: '(no firing yet)' }

export const run: Command = defineScript(
  defineSyntax({
    name: 'jobs',
    usage: ['[PATH] [options]'],
    description: `Lists the recent firings of the scheduled job at PATH, newest first. If PATH is not a
job, it lists the last firing of each job below it. The default PATH is /.

A firing without an outcome is "running" or "waiting" if its process holds or awaits
the job's lock. Otherwise it is "unfinished": it runs without the lock, or its process
has died. A failed firing does not change the exit code.`,
    operandsMax: 1,
    options: scriptOptions,
    examples: ['/jobs', '/jobs/report --json'],
    exitCodes: exitCodesWith(101),
    parse: (values, [path = '/'], { given }) => scriptArgumentsOf(values, [path], given),
  }),
  async (options, messages, output) => {
    const { path } = options
    const survey = await inSession(options, messages, async (zk) => {
      await zk.sync(path)
      return surveyJobs(zk, path, limits)
    })
    const { isJob, jobs } = survey
    if (jobs.length === 0) {
      const message = `${path} is not a job, and no job was found below it. A job has a child "firings" from its first firing on.`
      throw new ScriptError('JOB_NOT_FOUND', [message, ...omissionsOf(survey)].join(' '))
    }
    if (isJob) checkReadable(jobs[0]!)
    if (options.isJson) printLines(output, jobs.flatMap(jsonLinesOf))
    else if (!isJob) printLines(output, alignedLines([['JOB', ...heading], ...jobs.map(rowOfJob)]))
    else if (jobs[0]!.firings.length === 0) messages.warn('The job has not fired yet.')
    else printLines(output, alignedLines([heading, ...jobs[0]!.firings.map(rowOfFiring)]))
    if (!options.isJson && jobs.some((job) => job.firings.some(isUnfinished)))
      messages.warn("An unfinished firing runs without the job's lock, or its process has died.")
    for (const omission of omissionsOf(survey)) messages.warn(omission)
  },
)

function isUnfinished({ outcome }: FiringReport): boolean {
  return outcome === 'unfinished'
}

/** @throws ScriptError */
function checkReadable({ path, problem }: JobReport): void {
  const recordPath = childPath(path, 'firings')
  if (problem === 'denied') throw new ScriptError('NoAuth', `Permission denied on ${recordPath}.`)
  if (problem === 'invalid')
    throw new ScriptError(
      'InvalidValue',
      `${recordPath} does not hold the firings of a job. Check the path, or upgrade this command if a later release wrote the value.`,
    )
}

function omissionsOf({ isPartial, visitedCount, deniedCount }: JobSurvey): readonly string[] {
  const stopped = `The search stopped after ${counted(visitedCount, 'node')}, so there may be more jobs. Name a smaller subtree.`
  const skipped = `Skipped ${counted(deniedCount, 'subtree')} that you may not read.`
  return [...(isPartial ? [stopped] : []), ...(deniedCount > 0 ? [skipped] : [])]
}

/** One line per firing. A job without any has one line too, so that a script sees every job. */
function jsonLinesOf({ path, problem, firings }: JobReport): readonly string[] {
  if (firings.length === 0) return [printableJson({ path, problem })]
  return firings.map((firing) => printableJson({ path, ...firing }))
}

function rowOfJob({ path, problem, firings: [last] }: JobReport): readonly Cell[] {
  if (last !== undefined) return [path, ...rowOfFiring(last)]
  return [path, null, null, null, remarks[problem ?? 'none'], null, null]
}

function rowOfFiring(firing: FiringReport): readonly Cell[] {
  const { startedAtMs, id, durationMs, outcome, reason, attempts, key } = firing
  return [
    startedAtMs === null ? null : formatTime(startedAtMs),
    id || null,
    durationMs === null ? null : formatDuration(durationMs),
    reason === null ? outcome : `${outcome} (${reason})`,
    attempts,
    key,
  ]
}
