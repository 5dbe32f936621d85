/** One lane per server with its roles over time, below a lane of events. */
import type { RoleSpan, Timeline } from '@quorate/admin/v1/contract/timeline'
import { useRef } from 'preact/hooks'
import { useWidth } from '../../components/use-width.ts'
import { formatDate, formatDuration, formatTime } from '../../format/format.ts'
import { roleLooks, serverName } from '../../format/roles.ts'
import { percentOf, ticksOf, type TimeWindow } from './time-window.ts'
import { addressAt, type TimelineEvent } from './timeline-events.ts'

export interface RoleChartProps {
  readonly timeline: Timeline
  readonly events: readonly TimelineEvent[]
  readonly shown: TimeWindow
  readonly isStandalone: boolean
}

const labelWidthMin = 92
const spanLooks = { ...roleLooks, awaited: { label: 'Not seen yet', tone: 'neutral' } }

function stateOf({ role, isBeforeStart }: RoleSpan): keyof typeof spanLooks {
  return isBeforeStart === true ? 'awaited' : role
}

export function RoleChart({ timeline, events, shown, isStandalone }: RoleChartProps) {
  const axis = useRef<HTMLDivElement>(null)
  const width = useWidth(axis)
  const spans = timeline.roles.filter(
    ({ from, to }) => from <= shown.to && (to ?? Infinity) > shown.from,
  )
  const serverIds = [...new Set(spans.map(({ serverId }) => serverId))].toSorted((a, b) => a - b)
  const { times, stepMs } = ticksOf(shown, Math.max(2, Math.floor(width / labelWidthMin)))
  const left = (time: number) => ({ left: `${percentOf(time, shown)}%` })
  return (
    <div class="role-chart">
      <span class="lane-name muted">Events</span>
      <div class="lane-events" aria-hidden="true">
        {events
          .filter(({ at }) => at >= shown.from && at <= shown.to)
          .map(({ key, at, tone, title }) => (
            <span
              key={key}
              class={`marker tone-${tone}`}
              style={left(at)}
              title={`${formatTime(at)} ${title}`}
            />
          ))}
      </div>
      {serverIds.map((id) => [
        <strong key={`name ${id}`} class="lane-name">
          {serverName(id, isStandalone)}
          <span class="lane-address mono">{addressAt(timeline, id, shown.to)}</span>
        </strong>,
        <ol key={id} class="lane" aria-label={serverName(id, isStandalone)}>
          {spans
            .filter(({ serverId }) => serverId === id)
            .map((span) => (
              <Span
                key={`${span.from} ${span.role}`}
                span={span}
                now={timeline.now}
                shown={shown}
                laneWidth={width}
              />
            ))}
        </ol>,
      ])}
      <div class="lane-axis" ref={axis} aria-hidden="true">
        {times
          .filter((time) => ((100 - percentOf(time, shown)) * width) / 100 > 16)
          .map((time) => (
            <span key={time} style={left(time)}>
              {tickLabel(time, stepMs)}
            </span>
          ))}
      </div>
      <Legend states={new Set(spans.map(stateOf))} />
    </div>
  )
}

function tickLabel(time: number, stepMs: number): string {
  if (stepMs >= 12 * 3_600_000 && new Date(time).getHours() === 0) return formatDate(time).slice(5)
  return formatTime(time).slice(0, stepMs < 60_000 ? 8 : 5)
}

interface SpanProps {
  readonly span: RoleSpan
  readonly now: number
  readonly shown: TimeWindow
  readonly laneWidth: number
}

function Span({ span, now, shown, laneWidth }: SpanProps) {
  const { from, to } = span
  const { label, tone } = spanLooks[stateOf(span)]
  const start = percentOf(from, shown)
  const length = percentOf(to ?? now, shown) - start
  const pixels = (length * laneWidth) / 100
  const description = `${label} from ${formatTime(from)} for ${formatDuration((to ?? now) - from)}`
  return (
    <li
      class={`span span-${stateOf(span)} tone-${tone}${pixels < 12 ? ' span-short' : ''}`}
      style={{ left: `${start}%`, width: `${length}%` }}
      title={description}
    >
      {pixels > labelWidthMin && <span aria-hidden="true">{label}</span>}
      <span class="visually-hidden">{description}</span>
    </li>
  )
}

function Legend({ states }: { readonly states: ReadonlySet<string> }) {
  return (
    <div class="lane-legend" aria-hidden="true">
      {Object.entries(spanLooks)
        .filter(([state]) => states.has(state))
        .map(([state, { label, tone }]) => (
          <span key={state}>
            <span class={`dot tone-${tone}`} /> {label}
          </span>
        ))}
    </div>
  )
}
