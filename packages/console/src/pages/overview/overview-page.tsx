/** The ensemble at a glance: its members, their recent load, and the backups. */
import './overview.css'
import type { Drain } from '@quorate/admin/v1/contract/maintenance'
import { ensemble } from '../../api/ensemble.ts'
import { mayAdminister } from '../../api/identity.ts'
import { type Resource, useResource } from '../../api/use-resource.ts'
import { Badge } from '../../components/badge.tsx'
import { Card } from '../../components/card.tsx'
import { Page } from '../../components/page.tsx'
import { Loaded } from '../../components/states.tsx'
import { formatCount } from '../../format/format.ts'
import { engineNames, healthOf } from '../../format/roles.ts'
import { BackupCard } from './backups.tsx'
import { EnsembleDiagram } from './ensemble-diagram.tsx'
import { LoadCharts, LoadOmissions } from './load-charts.tsx'
import { DrainButton, DrainNotice } from './maintenance.tsx'
import { MemberTable, type MemberTableProps } from './member-table.tsx'
import { appendSamples, type Sample } from './samples.ts'

export function OverviewPage() {
  const { data } = ensemble.value
  const series = useResource('GET /v1/series', {
    query: { scope: 'ensemble' },
    refreshMs: 1_000,
    increment: { query: (known) => ({ since: known.samples.at(-1)?.time }), merge: appendSamples },
  })
  const drain = useResource('GET /v1/drain', { refreshMs: 1_000 })
  const loads = series.data?.members ?? []
  const latest = series.data?.samples.at(-1)
  return (
    <Page
      title="Overview"
      description={data && healthOf(data).summary}
      actions={latest && <Totals sample={latest} />}
    >
      <Loaded resource={ensemble.value}>
        {(state) => (
          <>
            <DrainNotice drain={drain} canUndo={mayAdminister.value} />
            <Members state={state} loads={loads} drain={drain} />
            <LoadOmissions members={loads} />
            <Loaded resource={series}>{(samples) => <LoadCharts series={samples} />}</Loaded>
            <BackupCard />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Totals({ sample }: { readonly sample: Sample }) {
  return (
    <dl class="overview-totals">
      <div>
        <dt>Nodes</dt>
        <dd>{formatCount(sample.nodes)}</dd>
      </div>
      <div>
        <dt>Watches</dt>
        <dd>{formatCount(sample.watches)}</dd>
      </div>
    </dl>
  )
}

function Members({ state, loads, drain }: MemberTableProps & { readonly drain: Resource<Drain> }) {
  if (state.engine === 'standalone') {
    return (
      <Card title="Server" isFlush>
        <MemberTable state={state} loads={loads} />
      </Card>
    )
  }
  const badges = (
    <>
      <Badge>{engineNames[state.engine]}</Badge>
      {state.epoch !== null && <Badge>Epoch {state.epoch}</Badge>}
    </>
  )
  return (
    <div class="overview-members">
      <Card title="Ensemble" actions={badges}>
        <EnsembleDiagram state={state} />
      </Card>
      <Card title="Servers" actions={mayAdminister.value && <DrainButton drain={drain} />} isFlush>
        <MemberTable state={state} loads={loads} />
      </Card>
    </div>
  )
}
