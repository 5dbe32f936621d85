/** The damaged and disputed servers in the output of `quorate status`. */
import { formatHostPort } from '@quorate/protocol'
import { type DataProblem, describeDataProblem, describeRepairs } from '@quorate/server/internal'
import type { SurveyedMember } from './survey.ts'

/** A server without a leader also reports its damaged peers. */
export function dataProblemsOf({ probe }: SurveyedMember): readonly DataProblem[] {
  return (probe?.state !== 'unreachable' && probe?.dataProblems) || []
}

export function dataNotes(members: readonly SurveyedMember[]): string[] {
  const problems = members.flatMap(dataProblemsOf)
  const notes = [...new Set(problems.map(describeDataProblem))]
  const serving = members.flatMap(({ probe }) =>
    probe?.state === 'serving' && probe.role !== 'read-only' ? probe : [],
  )
  const isWaiting = ({ state, group }: DataProblem): boolean =>
    state === 'damaged' &&
    (group === 0 ? serving.length === 0 : serving.some((it) => it.unavailableGroupCount))
  if (problems.some(isWaiting))
    notes.push(
      'An election waits for a quorum of undamaged voters, because a damaged one may have lost acknowledged writes. Start every other voter, and keep all files. If their data is lost for good, see "quorate accept-loss --help".',
    )
  for (const { id, address, probe } of members)
    if (probe !== undefined && probe.state !== 'unreachable')
      notes.push(
        ...describeRepairs(`${id ?? (address && formatHostPort(address))}`, probe.repairCount),
      )
  return notes
}
