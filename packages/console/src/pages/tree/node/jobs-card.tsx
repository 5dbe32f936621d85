/** The recent firings of a scheduled job, or the last firing of each job among the children. Other nodes get no card. */
import type { Firing, Job, JobList } from '@quorate/admin/v1/contract/jobs'
import type { TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useEffect, useState } from 'preact/hooks'
import { useResource } from '../../../api/use-resource.ts'
import { Badge, type Tone } from '../../../components/badge.tsx'
import { Card } from '../../../components/card.tsx'
import { pageButtons } from '../../../components/page-buttons.tsx'
import { type Column, Table } from '../../../components/table.tsx'
import { PathLink, UserText } from '../../../components/user-text.tsx'
import {
  formatDateTime,
  formatDuration,
  formatPlural,
  unknownValue,
} from '../../../format/format.ts'
import { nameOf } from '../paths.ts'

/** The watch of a job's node does not report changes of its record. */
const refreshMs = 5_000
/** Most nodes have no jobs, and a search reads up to 200 children. */
const searchAgainMs = 60_000
/** Keeps the node's other cards in reach. */
const firingsPerPage = 10

const looks: Readonly<Record<Firing['outcome'], readonly [label: string, tone: Tone]>> = {
  succeeded: ['Succeeded', 'good'],
  failed: ['Failed', 'danger'],
  skipped: ['Skipped', 'neutral'],
  running: ['Running', 'info'],
  waiting: ['Waiting', 'info'],
  unfinished: ['Unfinished', 'warning'],
}

const remarks = {
  denied: 'Not readable',
  invalid: 'Not a record of firings',
  none: 'No firing yet',
}

const firingColumns: readonly Column<Firing>[] = [
  {
    title: 'Outcome',
    cell: (firing) => (
      <>
        <Outcome {...firing} />
        <Detail text={explanationOf(firing)} />
      </>
    ),
  },
  { title: 'Start and key', cell: (firing) => <Start firing={firing} detail={firing.key} /> },
  { title: 'Duration', isNumeric: true, cell: durationOf },
  { title: 'Replica', cell: ({ id }) => <UserText text={id || unknownValue} /> },
]

const jobColumns: readonly Column<Job>[] = [
  { title: 'Job', cell: ({ path }) => <PathLink path={path} text={nameOf(path)} /> },
  {
    title: 'Last outcome',
    cell: (job) =>
      job.firings[0] ? <Outcome {...job.firings[0]} /> : <span class="muted">{remarkOf(job)}</span>,
  },
  {
    title: 'Start and replica',
    cell: ({ firings: [last] }) => (last ? <Start firing={last} detail={last.id} /> : unknownValue),
  },
  { title: 'Duration', isNumeric: true, cell: ({ firings: [last] }) => durationOf(last) },
]

export function JobsCard({ node: { path, stat } }: { readonly node: TreeNode }) {
  const mayHaveJobs = stat.numChildren > 0 || nameOf(path) === 'firings'
  const [hasJobs, setHasJobs] = useState(false)
  const { data } = useResource(mayHaveJobs ? 'GET /v1/jobs' : undefined, {
    query: { path },
    refreshMs: hasJobs ? refreshMs : searchAgainMs,
  })
  const isFound = data?.jobs[0] !== undefined
  useEffect(() => setHasJobs(isFound), [isFound])
  if (data?.jobs[0] === undefined) return null
  return data.isJob ? <Firings job={data.jobs[0]} /> : <Jobs list={data} />
}

function Firings({ job }: { readonly job: Job }) {
  const [offsets, setOffsets] = useState<readonly string[]>([])
  const start = Number(offsets.at(-1) ?? 0)
  const end = start + firingsPerPage
  const rows = job.firings.slice(start, end)
  const paging = pageButtons(
    offsets,
    end < job.firings.length ? String(end) : undefined,
    setOffsets,
  )
  return (
    <Card title="Recent firings" actions={paging} isFlush>
      {rows.length === 0 ? (
        <p class="card-body muted">{remarkOf(job)}</p>
      ) : (
        <Table label="Recent firings" columns={firingColumns} rows={rows} rowKey={(it) => it.key} />
      )}
      <UnfinishedNote firings={rows} />
    </Card>
  )
}

function Jobs({ list: { jobs, isPartial, deniedCount } }: { readonly list: JobList }) {
  return (
    <Card title="Scheduled jobs" isFlush>
      <Table label="Scheduled jobs" columns={jobColumns} rows={jobs} rowKey={(it) => it.path} />
      <UnfinishedNote firings={jobs.flatMap((job) => job.firings)} />
      {isPartial && (
        <p class="card-body muted">
          Only the first children were examined. Run <code>quorate jobs</code> to see more.
        </p>
      )}
      {deniedCount > 0 && (
        <p class="card-body muted">
          Skipped {formatPlural(deniedCount, 'node')} that you may not read.
        </p>
      )}
    </Card>
  )
}

function Outcome({ outcome }: Firing) {
  const [label, tone] = looks[outcome]
  return <Badge tone={tone}>{label}</Badge>
}

function Start({ firing, detail }: { readonly firing: Firing; readonly detail: string }) {
  return (
    <>
      {firing.startedAtMs === null ? unknownValue : formatDateTime(firing.startedAtMs)}
      <Detail text={detail} />
    </>
  )
}

/** A second line in a cell, because more columns would not fit beside the tree. */
function Detail({ text }: { readonly text: string }) {
  if (text === '') return null
  return (
    <div>
      <small class="muted">
        <UserText text={text} />
      </small>
    </div>
  )
}

function UnfinishedNote({ firings }: { readonly firings: readonly Firing[] }) {
  if (!firings.some((it) => it.outcome === 'unfinished')) return null
  return (
    <p class="card-body muted">
      An unfinished firing runs without the job's lock, or its process has died.
    </p>
  )
}

function remarkOf({ problem }: Job): string {
  return remarks[problem ?? 'none']
}

function explanationOf({ reason, attempts }: Firing): string {
  const attempt = attempts !== null && attempts > 1 ? `attempt ${attempts}` : null
  return [reason, attempt].filter((part) => part !== null).join(', ')
}

function durationOf(firing: Firing | undefined): string {
  const durationMs = firing?.durationMs ?? null
  return durationMs === null ? unknownValue : formatDuration(durationMs)
}
