/** The pages of the console, in the order of the navigation. The first is the start page. */
import type { ComponentType } from 'preact'
import type { IconName } from '../components/icon.tsx'

export interface PageEntry {
  /** The page's address is `#/PATH`. */
  readonly path: string
  readonly title: string
  readonly icon: IconName
  readonly load: () => Promise<ComponentType>
}

// prettier-ignore
export const pages: readonly PageEntry[] = [
  { path: 'overview', title: 'Overview', icon: 'overview', load: async () => (await import('./overview/overview-page.tsx')).OverviewPage },
  { path: 'timeline', title: 'Timeline', icon: 'timeline', load: async () => (await import('./timeline/timeline-page.tsx')).TimelinePage },
  { path: 'tree', title: 'Tree', icon: 'tree', load: async () => (await import('./tree/tree-page.tsx')).TreePage },
  { path: 'sessions', title: 'Sessions', icon: 'sessions', load: async () => (await import('./sessions/sessions-page.tsx')).SessionsPage },
  { path: 'locks', title: 'Locks', icon: 'lock', load: async () => (await import('./locks/locks-page.tsx')).LocksPage },
  { path: 'autopilot', title: 'Autopilot', icon: 'compass', load: async () => (await import('./autopilot/autopilot-page.tsx')).AutopilotPage },
  { path: 'partitions', title: 'Partitions', icon: 'layers', load: async () => (await import('./partitions/partitions-page.tsx')).PartitionsPage },
  { path: 'traffic', title: 'Traffic', icon: 'pulse', load: async () => (await import('./traffic/traffic-page.tsx')).TrafficPage },
  { path: 'usage', title: 'Usage', icon: 'blocks', load: async () => (await import('./usage/usage-page.tsx')).UsagePage },
  { path: 'access', title: 'Access', icon: 'key', load: async () => (await import('./access/access-page.tsx')).AccessPage },
  { path: 'servers', title: 'Servers', icon: 'server', load: async () => (await import('./servers/servers-page.tsx')).ServersPage },
]
