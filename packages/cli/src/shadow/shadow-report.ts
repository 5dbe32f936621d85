/** The report of `quorate shadow`. Its fields are those of `--json`. */
import { counted } from '@quorate/protocol/platform/message-parts'
import { sizeText } from '../traffic/amounts.ts'
import {
  type Difference,
  differenceText,
  type Finding,
  listedMax,
  type Observations,
} from './observations.ts'

type Counts = Readonly<Observations['counts']>

interface RunFacts {
  readonly directory: string
  readonly versions: readonly string[]
  readonly durationMs: number
  readonly diskBytesMax: number
  /** Why the shadow ended early. */
  readonly failure: Finding | null
}

export interface ShadowReport extends Counts, RunFacts {
  readonly verdict: 'same' | 'different' | 'inconclusive'
  readonly differences: readonly Difference[]
  readonly findings: readonly Finding[]
  readonly isTruncated: boolean
  readonly memoryBytesMax: number
  readonly cpuMs: number
  readonly notShown: readonly string[]
}

const notShown = [
  'Quorate as a leader or voter: elections, validating writes, and expiring sessions and nodes.',
  'Serving clients: logins, permission checks, watches, latency, and the memory and CPU time for them.',
  'The nodes below /zookeeper, and the ACLs and child lists that were not sampled.',
]

export function reportOf(seen: Observations, facts: RunFacts): ShadowReport {
  const { counts, differences, findings, isTruncated } = seen
  const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage()
  const isConclusive = facts.failure === null && counts.digests + counts.reads > 0
  const unchecked = [
    counts.digests === 0 &&
      'The whole tree: no transaction had a digest to compare. Digests need ZooKeeper 3.6 or later, with digest.enabled.',
    counts.readsDenied > 0 &&
      'The ACLs and child lists of nodes that this login may not read. Pass the login of a superuser.',
  ]
  return {
    verdict: differences.length > 0 ? 'different' : isConclusive ? 'same' : 'inconclusive',
    ...counts,
    differences,
    findings,
    isTruncated,
    ...facts,
    memoryBytesMax: maxRSS * 1_024,
    cpuMs: Math.round((userCPUTime + systemCPUTime) / 1_000),
    notShown: [...notShown, ...unchecked.filter((text) => text !== false)],
  }
}

export function progressText({ transactions, digests, reads }: Counts): string {
  return `Applied ${counted(transactions, 'transaction')}, and compared ${counted(digests, 'digest')} and ${counted(reads, 'read')}.`
}

export function reportLines(report: ShadowReport): readonly string[] {
  const { differences, findings, failure } = report
  const textByVerdict = {
    same: 'No difference was found.',
    different: `Found ${counted(differences.length, 'difference')}. Do not migrate before you know the cause.`,
    inconclusive: `No verdict: ${failure === null ? 'nothing was compared' : 'the shadow ended early'}.`,
  }
  return [
    ...section(
      `Shadowed ${report.versions.join(', ')} for ${Math.round(report.durationMs / 1_000)} s`,
      [
        progressText(report),
        `Reads not compared: ${report.readsDenied} denied, ${report.readsSkipped} interrupted or overtaken by a write.`,
        `${counted(report.nodes, 'node')}, ${counted(report.leaderChanges, 'leader change')}, ${counted(report.snapshots, 'snapshot')} received.`,
        `Quorate needed up to ${sizeText(report.memoryBytesMax)} of memory and ${sizeText(report.diskBytesMax)} of disk, and ${(report.cpuMs / 1_000).toFixed(1)} s of CPU time.`,
      ],
    ),
    ...section('Differences', differences.map(differenceText)),
    ...section('Before you migrate', findings.map(findingText)),
    ...(report.isTruncated ? [`Only the first ${listedMax} of each kind are listed.`, ''] : []),
    ...section('What this run cannot show', report.notShown),
    ...section('Ended early', failure === null ? [] : [findingText(failure)]),
    `${report.directory} holds a copy of all data, whatever its ACLs. Delete it when you are done.`,
    textByVerdict[report.verdict],
  ]
}

function findingText({ code, message }: Finding): string {
  return `${message} (${code})`
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`), '']
}
