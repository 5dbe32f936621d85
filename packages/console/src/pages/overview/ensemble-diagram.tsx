/** The servers on a ring, with a line from the leader to each of the others. A server keeps its place when its role changes. */
import type { Ensemble, EnsembleMember } from '@quorate/admin/v1/contract/ensemble'
import { iconPaths } from '../../components/icon.tsx'
import { formatCompact } from '../../format/format.ts'
import { isServing, roleLooks, serverName } from '../../format/roles.ts'

interface Place {
  readonly member: EnsembleMember
  readonly x: number
  readonly y: number
}

/** The space around the centre of a server that its circle and label need. */
const margin = { x: 44, y: 68 }

export function EnsembleDiagram({ state }: { readonly state: Ensemble }) {
  const places = placesOf(state.members)
  const leader = places.find(({ member }) => member.id === state.leaderId)
  const halfWidth = Math.max(146, ...places.map(({ x }) => Math.abs(x) + margin.x))
  const top = Math.min(...places.map((place) => place.y - (isLabelAbove(place) ? margin.y : 36)))
  const bottom = Math.max(...places.map(({ y }) => y + margin.y))
  const description = state.members.map(({ id, role }) => `${serverName(id)}: ${role}`).join(', ')
  return (
    <svg
      class="diagram"
      viewBox={`${-halfWidth} ${top} ${2 * halfWidth} ${bottom - top}`}
      height={bottom - top}
      role="img"
      aria-label={`Ensemble diagram. ${description}`}
    >
      {leader &&
        places
          .filter((place) => place !== leader)
          .map((place) => <Link key={place.member.id} from={leader} to={place} />)}
      {places.map((place) => (
        <Server key={place.member.id} place={place} />
      ))}
    </svg>
  )
}

function placesOf(members: readonly EnsembleMember[]): readonly Place[] {
  const count = members.length
  const radiusX = Math.max(118, count * 25)
  const radiusY = count === 1 ? 0 : count <= 3 ? 70 : count * 25
  return members.map((member, index) => {
    const angle = (2 * Math.PI * index) / count
    return { member, x: -radiusX * Math.sin(angle), y: -radiusY * Math.cos(angle) }
  })
}

function isLabelAbove({ y }: Place): boolean {
  return y < -1
}

function Link({ from, to }: { readonly from: Place; readonly to: Place }) {
  const { role, lag } = to.member
  const isUp = isServing(role)
  const text = lag === 0 ? 'in sync' : `lag ${formatCompact(lag ?? 0)}`
  return (
    <g class={isUp ? 'diagram-link' : 'diagram-link diagram-link-down'}>
      <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
      {isUp && lag !== null && (
        <g transform={`translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2})`}>
          <rect x="-31" y="-10" width="62" height="20" rx="10" />
          <text y="4">{text}</text>
        </g>
      )}
    </g>
  )
}

function Server({ place }: { readonly place: Place }) {
  const { id, role } = place.member
  const { label, tone, icon } = roleLooks[role]
  const labelY = isLabelAbove(place) ? -52 : 45
  return (
    <g
      class={`diagram-server diagram-${role} tone-${tone}`}
      transform={`translate(${place.x} ${place.y})`}
    >
      <circle r="26" />
      <path d={iconPaths[icon]} transform="translate(-12 -12)" />
      <text class="diagram-name" y={labelY}>
        {serverName(id)}
      </text>
      <text class="diagram-role" y={labelY + 16}>
        {label}
      </text>
    </g>
  )
}
