/** All parts of the documentation that are made from the source. */
import { renderAdminTable } from '../bench/admin/admin-report.ts'
import { changeTables } from '../bench/changes/changes-report.ts'
import { renderEngineChart, renderEngineTables } from '../bench/engines/engine-report.ts'
import { floodTables } from '../bench/floods/flood-report.ts'
import { renderFsyncTable } from '../bench/fsync/fsync-report.ts'
import { renderLoads } from '../bench/large/large-report.ts'
import { partitionTables } from '../bench/partitions/partition-report.ts'
import {
  peerTables,
  renderHeadlineFigures,
  renderPeerChart,
  renderRecovery,
} from '../bench/peers/peer-report.ts'
import { renderScalingTable } from '../bench/scaling/scaling-report.ts'
import { storageTables } from '../bench/storage/storage-report.ts'
import { renderTlsTables } from '../bench/tls/tls-report.ts'
import { renderWriteTable } from '../bench/writes/write-report.ts'
import { renderDecisionIndex } from './generate-adr-index.ts'
import { commandLineRegions } from './generate-command-line.ts'
import { renderConfiguration } from './generate-configuration.ts'
import { renderErrors } from './generate-errors.ts'
import { renderFigures } from './generate-figures.ts'
import { renderLogEvents } from './generate-log-events.ts'
import { renderMetrics } from './generate-metrics.ts'
import { renderPackages } from './generate-packages.ts'
import type { GeneratedRegion } from './generated-region.ts'

export const generatedRegions: readonly GeneratedRegion[] = [
  {
    page: 'README.md',
    name: 'headline figures',
    render: renderFigures('peers-comparison', renderHeadlineFigures),
  },
  {
    page: 'docs/performance.md',
    name: 'comparison',
    render: renderFigures('peers-comparison', peerTables.comparison),
  },
  {
    page: 'docs/performance.md',
    name: 'leader changes',
    render: renderFigures('peers-leader-changes', peerTables['leader-changes']),
  },
  ...['cuts', 'election'].map((part) => ({
    page: 'docs/performance.md',
    name: `recovery ${part}`,
    render: renderFigures(`recovery-${part}`, renderRecovery),
  })),
  {
    page: 'docs/performance.md',
    name: 'admin server',
    render: renderFigures('admin', renderAdminTable),
  },
  {
    page: 'docs/performance.md',
    name: 'scaling',
    render: renderFigures('scaling', renderScalingTable, ''),
  },
  ...Object.entries(partitionTables).map(([part, render]) => ({
    page: part === 'simulation' ? 'docs/internals/partitioning.md' : 'docs/performance.md',
    name: `partitions ${part}`,
    render: renderFigures(`partitions-${part}`, render, ''),
  })),
  ...Object.entries(storageTables).map(([part, render]) => ({
    page: 'docs/performance.md',
    name: `storage ${part}`,
    render: renderFigures(`storage-${part}`, render, ''),
  })),
  ...Object.entries(changeTables).map(([part, render]) => ({
    page: 'docs/performance.md',
    name: `changes ${part}`,
    render: renderFigures(`changes-${part}`, render, ''),
  })),
  ...Object.entries(floodTables).map(([part, render]) => ({
    page: 'docs/performance.md',
    name: `floods ${part}`,
    render: renderFigures(`floods-${part}`, render, ''),
  })),
  {
    page: 'docs/performance.md',
    name: 'writes',
    render: renderFigures('writes', renderWriteTable),
  },
  {
    page: 'docs/reference/limits.md',
    name: 'large loads',
    render: renderFigures('large', (it) => `${it.conditions}\n\n${renderLoads(it)}`),
  },
  { page: 'docs/performance.md', name: 'fsync', render: renderFigures('fsync', renderFsyncTable) },
  { page: 'docs/performance.md', name: 'TLS', render: renderFigures('tls', renderTlsTables) },
  {
    page: 'docs/images/performance.svg',
    name: 'chart',
    render: renderFigures('peers-comparison', renderPeerChart),
  },
  {
    page: 'docs/reference/engine-comparison.md',
    name: 'comparison',
    render: renderFigures('engines', renderEngineTables),
  },
  {
    page: 'docs/images/engines.svg',
    name: 'chart',
    render: renderFigures('engines', renderEngineChart),
  },
  { page: 'docs/internals/architecture.md', name: 'packages', render: renderPackages },
  { page: 'docs/adr/README.md', name: 'decisions', render: renderDecisionIndex },
  ...commandLineRegions,
  { page: 'docs/reference/configuration.md', name: 'keys', render: renderConfiguration },
  { page: 'docs/reference/errors.md', name: 'error codes', render: renderErrors },
  { page: 'docs/reference/log-events.md', name: 'log codes', render: renderLogEvents },
  { page: 'docs/reference/metrics.md', name: 'metrics', render: renderMetrics },
]
