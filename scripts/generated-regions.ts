/** All parts of the documentation that are made from the source. */
import { renderDecisionIndex } from './generate-adr-index.ts'
import { renderConfiguration } from './generate-configuration.ts'
import { renderErrors } from './generate-errors.ts'
import { renderLogEvents } from './generate-log-events.ts'
import { renderRooms } from './generate-rooms.ts'
import type { GeneratedRegion } from './generated-region.ts'

export const generatedRegions: readonly GeneratedRegion[] = [
  { page: 'docs/architecture.md', name: 'rooms', render: renderRooms },
  { page: 'docs/adr/README.md', name: 'decisions', render: renderDecisionIndex },
  { page: 'docs/reference/configuration.md', name: 'keys', render: renderConfiguration },
  { page: 'docs/reference/errors.md', name: 'error codes', render: renderErrors },
  { page: 'docs/reference/log-events.md', name: 'log codes', render: renderLogEvents },
]
