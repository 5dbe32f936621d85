/** How the state of a session, its server and the cause of its end are named. */
import type { Session, SessionEndCause } from '@quorate/admin/v1/contract/sessions'
import { consoleLink } from '../../api/consoles.ts'
import { ensemble } from '../../api/ensemble.ts'
import { Badge, type Tone } from '../../components/badge.tsx'
import { Notice } from '../../components/states.tsx'
import { formatServers, unknownValue } from '../../format/format.ts'
import { serverName } from '../../format/roles.ts'

type Look = readonly [label: string, tone: Tone]

const states: Readonly<Record<Session['state'], Look>> = {
  connected: ['Connected', 'good'],
  'not-connected-here': ['Disconnected', 'warning'],
  expired: ['Expired', 'danger'],
  closed: ['Closed', 'neutral'],
  ended: ['Ended', 'neutral'],
}

export const causeNames: Readonly<Record<SessionEndCause, string>> = {
  'closed-by-client': 'Closed by the client',
  'ended-by-administrator': 'Ended by an administrator',
  'client-silent': 'The client was silent',
  'client-not-reading': 'The client stopped reading',
  'connection-lost': 'Connection lost and never resumed',
  'disconnected-by-server': 'Disconnected by the server',
  'not-resumed': 'Never resumed',
  'server-stalled': 'The server stalled',
  'contact-too-late': 'Contact came too late',
  unknown: 'Unknown',
}

export interface SessionProps {
  readonly session: Session
  /** The members that did not report their connections. */
  readonly unaskedServerIds: readonly number[] | undefined
}

export function StateBadge({ session, unaskedServerIds = [] }: SessionProps) {
  const [label, tone] = lookOf(session, unaskedServerIds)
  return <Badge tone={tone}>{label}</Badge>
}

function lookOf({ state, serverId, end }: Session, unasked: readonly number[]): Look {
  if (end?.cause === 'ended-by-administrator') return states.ended
  if (state !== 'not-connected-here') return states[state]
  if (typeof serverId === 'number') return states.connected
  return unasked.length === 0 ? states[state] : ['Unknown', 'neutral']
}

/** Names a server, with a link to the current page of its console if that is known. */
export function ServerLink({ id }: { readonly id: number | null | undefined }) {
  if (typeof id !== 'number') return <>{unknownValue}</>
  const link = consoleLink(id)
  const name = serverName(id, ensemble.value.data?.engine === 'standalone')
  return <span class="nowrap">{link === undefined ? name : <a href={link}>{name}</a>}</span>
}

/** A stored user also has a digest identity, which adds nothing to its name. */
export function userOf({ user, identities }: Session): string | undefined {
  return user ?? identities?.join(', ')
}

interface UnaskedProps {
  readonly ids: readonly number[] | undefined
  readonly isLive: boolean
}

export function UnaskedNotice({ ids = [], isLive }: UnaskedProps) {
  if (ids.length === 0) return null
  return isLive ? (
    <Notice title={`${ids.map((id) => serverName(id)).join(', ')} did not report any connections`}>
      A session in the state Unknown may be connected to a server that is unreachable, or that runs
      Apache ZooKeeper.
    </Notice>
  ) : (
    <Notice title={`${formatServers(ids)} did not report any ended sessions`}>
      Only the server that a session last used knows its client and the cause of its end. A server
      cannot report them if it is unreachable, or runs Apache ZooKeeper or an earlier release.
    </Notice>
  )
}
