/** The roles of the servers over time, and the events that changed them. */
import './timeline.css'
import type { Timeline } from '@quorate/admin/v1/contract/timeline'
import { useState } from 'preact/hooks'
import { ensemble } from '../../api/ensemble.ts'
import { openSignIn } from '../../api/identity.ts'
import { useResource } from '../../api/use-resource.ts'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { Page } from '../../components/page.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { Loaded, Notice } from '../../components/states.tsx'
import { formatDateTime, formatServers } from '../../format/format.ts'
import { EventList } from './event-list.tsx'
import { RoleChart } from './role-chart.tsx'
import { latestWindow, type TimeWindow, windowAround } from './time-window.ts'
import { eventsOf, type TimelineEvent } from './timeline-events.ts'
import { UndoDialog } from './undo-dialog.tsx'

const ranges = [
  { value: 60_000, label: '1 min' },
  { value: 600_000, label: '10 min' },
  { value: 3_600_000, label: '1 h' },
  { value: Infinity, label: 'All' },
]

export function TimelinePage() {
  const timeline = useResource('GET /v1/timeline', { refreshMs: 1_000 })
  const description =
    timeline.data &&
    `What the servers have recorded since ${formatDateTime(startOf(timeline.data))}. A server loses its own record when it restarts.`
  return (
    <Page title="Timeline" description={description}>
      <Loaded resource={timeline}>{(data) => <TimelineEvents timeline={data} />}</Loaded>
    </Page>
  )
}

function startOf({ since, roles }: Timeline): number {
  return Math.min(since, roles[0]?.from ?? Infinity)
}

function MissingRecords({ members = [] }: Pick<Timeline, 'members'>) {
  const ids = members.filter(({ problem }) => problem !== null).map(({ id }) => id)
  if (ids.length === 0) return null
  return (
    <Notice>
      Events of {formatServers(ids).toLowerCase()} may be missing. A server reports none while it is
      unreachable, or if it runs Apache ZooKeeper or an earlier release.
    </Notice>
  )
}

function TimelineEvents({ timeline }: { readonly timeline: Timeline }) {
  const [rangeMs, setRangeMs] = useState(600_000)
  const [zoom, setZoom] = useState<TimeWindow>()
  // The dialog outlives its event, which the undo's own writes can push out of the history.
  const [undone, setUndone] = useState<TimelineEvent['deleted']>()
  const isStandalone = ensemble.value.data?.engine === 'standalone'
  const events = eventsOf(timeline, isStandalone)
  const zoomTo = ({ at, durationMs = 0 }: TimelineEvent): void => {
    setZoom(windowAround(at, durationMs ?? timeline.now - at))
    scrollTo(0, 0)
  }
  const actions =
    zoom === undefined ? (
      <Segmented label="Time range" options={ranges} value={rangeMs} onChange={setRangeMs} />
    ) : (
      <Button icon="clock" onClick={() => setZoom(undefined)}>
        Back to live
      </Button>
    )
  return (
    <>
      <MissingRecords members={timeline.members} />
      <Card title="Roles" actions={actions}>
        <RoleChart
          timeline={timeline}
          events={events}
          shown={zoom ?? latestWindow(startOf(timeline), timeline.now, rangeMs)}
          isStandalone={isStandalone}
        />
      </Card>
      {timeline.needsLogin === true && (
        <Notice>
          <div class="row">
            Large deletes and their undo need a login. The password of the user admin is in the file
            admin-password in a server's data directory.
            <Button onClick={openSignIn}>Sign in</Button>
          </div>
        </Notice>
      )}
      <Card title="Events" isFlush>
        <EventList events={events} now={timeline.now} onZoom={zoomTo} onUndo={setUndone} />
      </Card>
      {undone && <UndoDialog {...undone} onClose={() => setUndone(undefined)} />}
    </>
  )
}
