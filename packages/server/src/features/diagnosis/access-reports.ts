/** What a member reports about users and grants. Each answer fits into the 1 MiB that a member may send. */
import { hash } from 'node:crypto'
import type { RefusalReport } from '@quorate/replica/access/refusals'

const sessionsMax = 32_768
const refusalsMax = 2_048
const refusalBytesMax = 900_000

/** A subject may be too long for a question. */
export function subjectHashOf(subject: string): string {
  return hash('sha256', subject, 'base64')
}

export function sessionsOfSubject(
  subjectsBySession: ReadonlyMap<bigint, readonly string[]>,
  subjectHash: unknown,
): string[] {
  const subjects = new Set([...subjectsBySession.values()].flat())
  const subject = [...subjects].find((it) => subjectHashOf(it) === subjectHash)
  if (subject === undefined) return []
  const ids = [...subjectsBySession.keys()].filter((id) =>
    subjectsBySession.get(id)!.includes(subject),
  )
  return ids.slice(0, sessionsMax).map(String)
}

/** Keeps the most frequent refusals. */
export function boundedRefusals(report: RefusalReport): RefusalReport {
  let { omittedCount } = report
  let bytes = 0
  const sorted = report.refusals.toSorted((a, b) => b.count - a.count)
  const refusals = sorted.filter((it, at) => {
    const fits =
      at < refusalsMax && (bytes += Buffer.byteLength(JSON.stringify(it))) <= refusalBytesMax
    if (!fits) omittedCount += it.count
    return fits
  })
  return { refusals, omittedCount }
}
