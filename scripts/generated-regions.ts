/** All parts of the repository that are made from the source. */
import { renderDecisionIndex } from './generate-adr-index.ts'
import { commandLineRegions } from './generate-command-line.ts'
import { renderConfiguration } from './generate-configuration.ts'
import { renderErrors } from './generate-errors.ts'
import { figureRegions } from './generate-figures.ts'
import { renderImageVariables } from './generate-image-variables.ts'
import { renderLogEvents } from './generate-log-events.ts'
import { renderMetrics } from './generate-metrics.ts'
import { renderPackages } from './generate-packages.ts'
import { renderProbeNames } from './generate-probe-names.ts'
import { renderVectorChecksums } from './generate-vector-checksums.ts'
import type { GeneratedRegion } from './generated-region.ts'

export const generatedRegions: readonly GeneratedRegion[] = [
  ...figureRegions,
  { page: 'docs/internals/architecture.md', name: 'packages', render: renderPackages },
  { page: 'docs/adr/README.md', name: 'decisions', render: renderDecisionIndex },
  ...commandLineRegions,
  { page: 'docs/reference/configuration.md', name: 'keys', render: renderConfiguration },
  { page: 'docs/reference/container-image.md', name: 'variables', render: renderImageVariables },
  { page: 'docs/reference/errors.md', name: 'error codes', render: renderErrors },
  { page: 'docs/reference/log-events.md', name: 'log codes', render: renderLogEvents },
  { page: 'docs/reference/metrics.md', name: 'metrics', render: renderMetrics },
  {
    page: 'packages/simulator/src/probes/probe-names.ts',
    name: 'code probes',
    render: renderProbeNames,
  },
  {
    page: 'packages/protocol/src/platform/vector-checksums.ts',
    name: 'assembled routines',
    render: renderVectorChecksums,
  },
]
