/** The measured figures in the documentation, rendered from the newest results of each benchmark. */
import { changeTables } from '../bench/changes/changes-report.ts'
import {
  renderCacheMemory,
  renderJunitTime,
  renderPendingMemory,
  renderTestKitStart,
} from '../bench/client/client-report.ts'
import { renderHolderTables } from '../bench/client/holder-report.ts'
import { renderEngineChart, renderEngineTables } from '../bench/engines/engine-report.ts'
import { renderFairness } from '../bench/floods/flood-report.ts'
import { renderIdleTable } from '../bench/idle/idle-report.ts'
import { renderInterfaceTable } from '../bench/interfaces/interface-report.ts'
import { renderLoads } from '../bench/large/large-report.ts'
import { renderOutageTable } from '../bench/outage/outage-report.ts'
import { partitionTables } from '../bench/partitions/partition-report.ts'
import {
  peerTables,
  renderHeadlineFigures,
  renderPeerChart,
  renderLinkOutages,
  renderRecovery,
} from '../bench/peers/peer-report.ts'
import { Medians } from '../bench/runner/medians.ts'
import type { Render } from '../bench/runner/record.ts'
import { newestResults } from '../bench/runner/results.ts'
import { storageTables } from '../bench/storage/storage-report.ts'
import { renderTlsTable } from '../bench/tls/tls-report.ts'
import {
  renderNetworkDiskRow,
  renderPublishedWrites,
  renderWriteTable,
} from '../bench/writes/write-report.ts'
import type { GeneratedRegion } from './generated-region.ts'

const mainPage = 'docs/performance.md'
const detailsPage = 'docs/reference/measurements.md'

/** A region is named after its folder in bench/results. */
const regionsByPage: Readonly<Record<string, Readonly<Record<string, Render>>>> = {
  [mainPage]: {
    'peers-comparison': peerTables.comparison,
    tls: renderTlsTable,
    'peers-leader-changes': peerTables['leader-changes'],
  },
  [detailsPage]: {
    interfaces: renderInterfaceTable,
    'writes-distance': renderWriteTable,
    holder: renderHolderTables,
    outage: renderOutageTable,
    writes: renderPublishedWrites,
    'floods-fairness': renderFairness,
    'storage-restart': storageTables.restart,
    'storage-limit': storageTables.limit,
    'storage-cached': storageTables.cached,
    'changes-delivery': changeTables.delivery,
    'changes-overhead': changeTables.overhead,
  },
  'README.md': {
    'peers-comparison': (medians) =>
      `${renderHeadlineFigures(medians)}\n${renderNetworkDiskRow(new Medians(newestResults('writes')))}`,
  },
  'docs/images/performance.svg': { 'peers-comparison': renderPeerChart },
  'docs/images/engines.svg': { engines: renderEngineChart },
  'docs/reference/engine-comparison.md': {
    engines: renderEngineTables,
    idle: renderIdleTable,
    'recovery-cuts': renderRecovery,
    'recovery-election': renderRecovery,
    'recovery-links': renderLinkOutages,
  },
  'docs/reference/limits.md': { large: renderLoads },
  'docs/reference/partitioning.md': {
    'partitions-throughput': partitionTables.throughput,
    'partitions-slow-disk': partitionTables['slow-disk'],
    'partitions-move': partitionTables.move,
  },
  'docs/reference/recipes.md': {
    cache: renderCacheMemory,
    'changes-catch-up': changeTables['catch-up'],
  },
  'docs/guides/testing.md': { junit: renderJunitTime },
  'packages/client/README.md': { pending: renderPendingMemory },
  'packages/testkit/README.md': { testkit: renderTestKitStart },
}

const mainMachine = (): string => new Medians(newestResults('peers-comparison')).machine

export const figureRegions: readonly GeneratedRegion[] = [
  {
    page: mainPage,
    name: 'machine',
    render: () => `Unless a table names another machine, it was measured on ${mainMachine()}.`,
  },
  ...Object.entries(regionsByPage).flatMap(([page, regions]) =>
    Object.entries(regions).map(([name, render]) => ({
      page,
      name,
      render: () =>
        render(
          new Medians(
            newestResults(name),
            [mainPage, detailsPage].includes(page) ? mainMachine() : undefined,
          ),
        ),
    })),
  ),
]
