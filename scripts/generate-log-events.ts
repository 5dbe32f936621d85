/** The lists of docs/reference/log-events.md: one for each area of the log code table and each level. */
import {
  type LogArea,
  type LogCodeDescription,
  logCodes,
} from '@quorate/protocol/log-codes/log-codes'

const sections: Readonly<Record<LogArea, { readonly title: string; readonly intro?: string }>> = {
  process: { title: 'Startup and shutdown' },
  configuration: {
    title: 'Configuration',
    intro:
      'These events are logged at startup or on a reload. `quorate server --check` reports the warnings without starting the server.',
  },
  storage: { title: 'Storage and recovery' },
  data: { title: 'Data tree' },
  clients: { title: 'Clients and sessions' },
  election: { title: 'Leader election' },
  roles: {
    title: 'Role changes',
    intro:
      'Most of these events say why a server stopped leading, following or observing. The server keeps its client connections open, and rejoins the ensemble by itself, usually through an election. A single event is normal during a restart or a reconfiguration.',
  },
  replication: { title: 'Replication' },
  membership: { title: 'Membership and peer ports' },
}

/** The most severe level comes first. */
const titlesByLevel: Readonly<Record<LogCodeDescription['level'], string>> = {
  fatal: 'Fatal',
  error: 'Error',
  warn: 'Warn',
  'info, warn': 'Info or warn',
  info: 'Info',
  debug: 'Debug',
}

type LogEvent = LogCodeDescription & { readonly code: string }

export function renderLogEvents(): string {
  const events = Object.entries(logCodes).map(([code, description]) => ({ code, ...description }))
  return Object.entries(sections)
    .flatMap(([area, { title, intro }]) => [
      `## ${title}`,
      ...(intro === undefined ? [] : [intro]),
      ...Object.entries(titlesByLevel).flatMap(([level, heading]) => {
        const listed = events.filter((event) => event.area === area && event.level === level)
        return listed.length === 0 ? [] : [`### ${heading}`, eventList(listed)]
      }),
    ])
    .join('\n\n')
}

/** Three or more events with the same remedy are nested under it. */
function eventList(events: readonly LogEvent[]): string {
  return events
    .flatMap((event) => {
      if (event.action === undefined) return [item(event)]
      const alike = events.filter(({ action }) => action === event.action)
      if (alike.length < 3) return [`${item(event)} ${event.action}`]
      if (event !== alike[0]) return []
      return [`- ${event.action.replace(/\.$/, ':')}`, ...alike.map((one) => `  ${item(one)}`)]
    })
    .join('\n')
}

function item({ code, meaning }: LogEvent): string {
  return `- \`${code}\`: ${meaning}`
}
