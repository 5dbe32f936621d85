import { useState } from 'preact/hooks'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatAgo, formatDateTime, formatDuration, formatTime } from '../../format/format.ts'
import type { TimelineEvent } from './timeline-events.ts'

export interface EventListProps {
  readonly events: readonly TimelineEvent[]
  readonly now: number
  readonly onZoom: (event: TimelineEvent) => void
  readonly onUndo: (deleted: TimelineEvent['deleted']) => void
}

const pageSize = 50

export function EventList({ events, now, onZoom, onUndo }: EventListProps) {
  const [count, setCount] = useState(pageSize)
  return (
    <>
      <ol class="events" aria-label="Events">
        {events.slice(0, count).map((event) => (
          <li key={event.key}>
            <div class="event-time" title={formatDateTime(event.at)}>
              {formatTime(event.at)}
              <p class="event-detail">{formatAgo(event.at, now)}</p>
            </div>
            <div class="event-kind">
              <Badge tone={event.tone}>{event.kind}</Badge>
            </div>
            <div class="event-text">
              <strong>
                <UserText text={event.title} />
              </strong>
              <p class="event-detail">
                {event.detail} {event.code && <code>{event.code}</code>}
              </p>
            </div>
            <div class="event-duration">
              {event.deleted ? (
                <Button onClick={() => onUndo(event.deleted)}>Preview undo</Button>
              ) : (
                durationText(event, now)
              )}
            </div>
            <Button
              variant="quiet"
              icon="search"
              label={`Zoom to the event at ${formatTime(event.at)}`}
              onClick={() => onZoom(event)}
            />
          </li>
        ))}
      </ol>
      {events.length > count && (
        <div class="events-more">
          <Button onClick={() => setCount(count + pageSize)}>Show older events</Button>
        </div>
      )}
    </>
  )
}

function durationText({ at, durationMs }: TimelineEvent, now: number): string {
  if (durationMs === undefined) return ''
  return durationMs === null ? `${formatDuration(now - at)} so far` : formatDuration(durationMs)
}
