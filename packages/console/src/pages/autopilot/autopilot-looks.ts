/** How autopilot's states and decisions are named and coloured. Values from a later release are shown as they are. */
import type { AutopilotDecision } from '@quorate/admin/v1/contract/autopilot'
import type { Tone } from '../../components/badge.tsx'

export interface Look {
  readonly label: string
  readonly tone: Tone
}

const stateLooks = new Map<string, Look>([
  ['steady', { label: 'Steady', tone: 'good' }],
  ['changing', { label: 'Changing the membership', tone: 'info' }],
  ['reconfiguring', { label: 'Waiting for a reconfiguration', tone: 'info' }],
  ['stabilizing', { label: 'Waiting for a server to stay healthy', tone: 'info' }],
  ['voter-unhealthy', { label: 'A voter is unhealthy', tone: 'warning' }],
  ['no-spare', { label: 'Waiting for a spare server', tone: 'warning' }],
  ['unsafe', { label: 'Waiting until the next step is safe', tone: 'warning' }],
  ['unsupported', { label: 'This ensemble is not supported', tone: 'warning' }],
  ['no-quorum', { label: 'No healthy quorum', tone: 'danger' }],
  ['failed', { label: 'The last step failed', tone: 'danger' }],
])

export function stateLook(state: string): Look {
  return stateLooks.get(state) ?? { label: state, tone: 'neutral' }
}

export function decisionLook({ action, serverId }: AutopilotDecision): Look {
  const server = `server ${serverId}`
  switch (action) {
    case 'join':
      return { label: `Admit ${server}`, tone: 'info' }
    case 'leave':
      return { label: `Let ${server} leave`, tone: 'neutral' }
    case 'promote':
      return { label: `Promote ${server}`, tone: 'good' }
    case 'demote':
      return { label: `Demote ${server}`, tone: 'warning' }
    case 'remove':
      return { label: `Remove ${server}`, tone: 'danger' }
    case 'transfer':
      return { label: `Hand over to ${server}`, tone: 'accent' }
    case 'scale':
      return { label: 'Scale observers', tone: 'accent' }
    default:
      return { label: serverId === null ? action : `${action} ${server}`, tone: 'neutral' }
  }
}
