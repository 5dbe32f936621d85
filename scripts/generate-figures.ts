/** The measured figures in the documentation, rendered from the newest results of each benchmark. */
import { renderHolderTables } from '../bench/client/holder-report.ts'
import { renderInterfaceTable } from '../bench/interfaces/interface-report.ts'
import { renderOutageTable } from '../bench/outage/outage-report.ts'
import { peerTables, renderHeadlineFigures, renderPeerChart } from '../bench/peers/peer-report.ts'
import { Medians } from '../bench/runner/medians.ts'
import type { Render } from '../bench/runner/record.ts'
import { newestResults } from '../bench/runner/results.ts'
import { renderTlsTable } from '../bench/tls/tls-report.ts'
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
    holder: renderHolderTables,
    outage: renderOutageTable,
  },
  'README.md': { 'peers-comparison': renderHeadlineFigures },
  'docs/images/performance.svg': { 'peers-comparison': renderPeerChart },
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
