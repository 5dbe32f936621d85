/** The damaged and disputed servers in the output of `quorate status`. */
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import {
  type DataProblem,
  describeDataProblem,
  describeRepairs,
} from '@quorate/server/monitoring/data-problems'
import type { SurveyedMember } from './survey.ts'

/** A server without a leader also reports its damaged peers, and a leader its diverged ones. */
export function dataProblemsOf({ probe }: SurveyedMember): readonly DataProblem[] {
  return (probe?.state !== 'unreachable' && probe?.dataProblems) || []
}

export function dataNotes(members: readonly SurveyedMember[]): string[] {
  const problems = members.flatMap(dataProblemsOf).filter(({ ledgers }) => !ledgers)
  const notes = [...new Set(problems.map(describeDataProblem))]
  const serving = members.flatMap(({ probe }) =>
    probe?.state === 'serving' && probe.role !== 'read-only' ? probe : [],
  )
  const isWaiting = ({ state, group }: DataProblem): boolean =>
    state === 'damaged' &&
    (group === 0 ? serving.length === 0 : serving.some((it) => it.unavailableGroupCount))
  if (problems.some(isWaiting))
    notes.push(
      'An election waits for a quorum of undamaged voters, because a damaged one may have lost acknowledged writes. Keep all files, check dataLogDir and the volumes of each damaged server, and start any voter that is down.',
      'If all voters run and the files cannot be put back, stop one damaged server, run "quorate accept-loss ZOO.CFG" on it, and start it. While there is no leader, do the same on a server that logs VOTER_EMPTIED, or else on the next damaged one. All data of the undamaged servers is kept. With the Helm chart, create /data/accept-loss-once in that pod and delete the pod.',
    )
  if (problems.some(({ state }) => state === 'disputed'))
    notes.push(
      members.some(({ probe, isVoter }) => isVoter !== false && probe?.state === 'unreachable')
        ? 'Start the voters that are down, so that a majority can settle the dispute.'
        : 'If a server gets no snapshot, run "quorate transfer-leader". A copied tree cannot settle a dispute, so if it stays, compare the servers with "quorate export" before you restart any, and follow "Digest disputes" in the manual.',
    )
  for (const { id, address, probe } of members)
    if (probe !== undefined && probe.state !== 'unreachable')
      notes.push(
        ...describeRepairs(`${id ?? (address && formatHostPort(address))}`, probe.repairCount),
      )
  return notes
}
