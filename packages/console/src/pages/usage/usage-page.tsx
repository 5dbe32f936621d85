/** What takes up the tree, as a picture and a table: `#/usage?path=/app&sort=bytes`. */
import './usage.css'
import type { SubtreeUsage, TreeUsage } from '@quorate/admin/v1/contract/tree-usage'
import { startPath } from '../../api/grants.ts'
import { useResource } from '../../api/use-resource.ts'
import { href, navigate, route } from '../../app/router.ts'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { OwnSubtrees } from '../../components/own-subtrees.tsx'
import { Page } from '../../components/page.tsx'
import { ScanNote } from '../../components/scan-note.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { Loaded, Notice } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { PathLink, UserText } from '../../components/user-text.tsx'
import {
  formatAgo,
  formatCount,
  formatPlural,
  formatServers,
  unknownValue,
} from '../../format/format.ts'
import { ancestorsOf, nameOf } from '../tree/paths.ts'
import { depthMax, Icicle } from './icicle.tsx'
import { type Measure, measures } from './measures.ts'

/** The server ends a scan after 20 seconds. */
const timeoutMs = 40_000
const tableRowsMax = 25

export function UsagePage() {
  const { query } = route.value
  const path = query.get('path') || startPath.value
  const measure = measures.find(({ value }) => value === query.get('sort')) ?? measures[0]!
  const sort = measure.value
  const resource = useResource('GET /v1/usage', {
    query: { path, sort, depth: depthMax, limit: 300 },
    timeoutMs,
  })
  const actions = (
    <>
      <Segmented
        label="Size by"
        options={measures}
        value={sort}
        onChange={(it) => navigate('usage', { path, sort: it })}
      />
      <Button icon="refresh" label="Scan again" onClick={resource.reload} />
    </>
  )
  return (
    <Page
      title="Usage"
      description="What takes up the tree. Select a subtree to look into it."
      actions={actions}
    >
      <OwnSubtrees page="usage" />
      <nav class="usage-trail mono" aria-label="Ancestors">
        {[...ancestorsOf(path), path].map((it) => (
          <a
            key={it}
            href={href('usage', { path: it, sort })}
            aria-current={it === path && 'location'}
          >
            <UserText text={nameOf(it)} />
          </a>
        ))}
      </nav>
      <Loaded resource={resource}>{(usage) => <Usage usage={usage} measure={measure} />}</Loaded>
    </Page>
  )
}

function Usage({ usage, measure }: { readonly usage: TreeUsage; readonly measure: Measure }) {
  const { subtrees, nowMs, stoppedBy, visitedCount, unaskedServerIds, areWatchesPartial } = usage
  const top = subtrees[0]!
  const rows = subtrees.filter(({ depth }) => depth <= 1).slice(0, 1 + tableRowsMax)
  const columns: readonly Column<SubtreeUsage>[] = [
    {
      title: 'Subtree',
      cell: ({ path, depth, childCount }) =>
        depth === 0 || childCount === 0 ? (
          <PathLink path={path} />
        ) : (
          <a class="mono" href={href('usage', { path, sort: measure.value })}>
            <UserText text={path} isPath />
          </a>
        ),
    },
    ...measures.map(({ value, label, format }) => ({
      title: label,
      isNumeric: true,
      cell: (row: SubtreeUsage) => format(row[value]),
    })),
    { title: 'Children', isNumeric: true, cell: ({ childCount }) => formatCount(childCount) },
    {
      title: 'Last change',
      isNumeric: true,
      cell: ({ changedAtMs }) => (changedAtMs > 0 ? formatAgo(changedAtMs, nowMs) : unknownValue),
    },
  ]
  const shown = rows.length - 1 < top.childCount && (
    <span class="muted">
      The largest {rows.length - 1} of {formatCount(top.childCount)} children.{' '}
      <a href={href('tree', { path: top.path })}>Find another</a>
    </span>
  )
  return (
    <>
      {stoppedBy !== null && (
        <Notice tone="warning" title="The totals are too low">
          The scan stopped after {formatPlural(visitedCount, 'node')}. Select a smaller subtree, or
          run <code>quorate du</code>.
        </Notice>
      )}
      <Card>
        <Icicle subtrees={subtrees} measure={measure} />
      </Card>
      <Card title="Subtrees" actions={shown} isFlush>
        <Table label="Subtrees" columns={columns} rows={rows} rowKey={({ path }) => path} />
      </Card>
      <ScanNote scan={usage} />
      {unaskedServerIds.length > 0 && (
        <p class="muted">
          {formatServers(unaskedServerIds)} did not report any watches, so they are missing. A
          server reports none if it is unreachable, or runs Apache ZooKeeper.
        </p>
      )}
      {areWatchesPartial && (
        <p class="muted">
          There are too many watches to count them all, so some counts are too low.
        </p>
      )}
    </>
  )
}
