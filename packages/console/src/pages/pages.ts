/** The pages of the console, in the order of the navigation. The first is the start page. */
import type { ComponentType } from 'preact'
import type { IconName } from '../components/icon.tsx'
import { OverviewPage } from './overview/overview-page.tsx'
import { TimelinePage } from './timeline/timeline-page.tsx'
import { TreePage } from './tree/tree-page.tsx'
import { SessionsPage } from './sessions/sessions-page.tsx'
import { LocksPage } from './locks/locks-page.tsx'
import { AutopilotPage } from './autopilot/autopilot-page.tsx'
import { PartitionsPage } from './partitions/partitions-page.tsx'
import { TrafficPage } from './traffic/traffic-page.tsx'
import { UsagePage } from './usage/usage-page.tsx'
import { AccessPage } from './access/access-page.tsx'
import { ServersPage } from './servers/servers-page.tsx'

export interface PageEntry {
  /** The page's address is `#/PATH`. */
  readonly path: string
  readonly title: string
  readonly icon: IconName
  readonly Content: ComponentType
}

export const pages: readonly PageEntry[] = [
  { path: 'overview', title: 'Overview', icon: 'overview', Content: OverviewPage },
  { path: 'timeline', title: 'Timeline', icon: 'timeline', Content: TimelinePage },
  { path: 'tree', title: 'Tree', icon: 'tree', Content: TreePage },
  { path: 'sessions', title: 'Sessions', icon: 'sessions', Content: SessionsPage },
  { path: 'locks', title: 'Locks', icon: 'lock', Content: LocksPage },
  { path: 'autopilot', title: 'Autopilot', icon: 'compass', Content: AutopilotPage },
  { path: 'partitions', title: 'Partitions', icon: 'layers', Content: PartitionsPage },
  { path: 'traffic', title: 'Traffic', icon: 'pulse', Content: TrafficPage },
  { path: 'usage', title: 'Usage', icon: 'blocks', Content: UsagePage },
  { path: 'access', title: 'Access', icon: 'key', Content: AccessPage },
  { path: 'servers', title: 'Servers', icon: 'server', Content: ServersPage },
]
