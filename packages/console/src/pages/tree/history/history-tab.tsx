/** A node's retained changes. The node need not exist any more. */
import './history.css'
import type { NodeHistory } from '@quorate/admin/v1/contract/changes'
import type { TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useState } from 'preact/hooks'
import type { Resource } from '../../../api/use-resource.ts'
import { Button } from '../../../components/button.tsx'
import { Card } from '../../../components/card.tsx'
import { Empty, ErrorState, Loading, Notice } from '../../../components/states.tsx'
import { WriteError } from '../../../components/use-write.tsx'
import { formatDateTime, formatPlural } from '../../../format/format.ts'
import { EntryTable } from './entry-table.tsx'
import { RestoreDialog } from './restore-dialog.tsx'
import { type History, useHistory } from './use-history.ts'
import { VersionCard } from './version-card.tsx'
import type { Version } from './versions.ts'

export interface HistoryTabProps {
  readonly path: string
  readonly node: Resource<TreeNode>
}

export function HistoryTab({ path, node }: HistoryTabProps) {
  const history = useHistory(path, node)
  const { firstPage, lastPage, entries } = history
  const [restoring, setRestoring] = useState<Version>()
  // The button that had the focus disappears when the entries are read again.
  const showNewest = (): void => {
    firstPage.reload()
    setTimeout(() => document.querySelector<HTMLElement>('[role=tab][aria-selected=true]')?.focus())
  }
  return (
    <>
      {history.isOutdated && (
        <Notice>
          <div class="row">
            The node has changed since this list was read.
            <Button icon="refresh" onClick={showNewest}>
              Show the newest changes
            </Button>
          </div>
        </Notice>
      )}
      {lastPage === undefined ? (
        <Card>
          {firstPage.error ? (
            <ErrorState error={firstPage.error} onRetry={firstPage.reload} />
          ) : (
            <Loading />
          )}
        </Card>
      ) : (
        <ChangesCard history={history} lastPage={lastPage} />
      )}
      {entries.length > 0 && <VersionCard history={history} node={node} onRestore={setRestoring} />}
      {restoring && (
        <RestoreDialog
          path={path}
          version={restoring}
          entries={entries}
          node={node}
          onRestored={showNewest}
          onClose={() => setRestoring(undefined)}
        />
      )}
    </>
  )
}

function ChangesCard({
  history,
  lastPage,
}: {
  readonly history: History
  readonly lastPage: NodeHistory
}) {
  const { entries, olderRequest } = history
  const count = entries.filter(({ type }) => type !== 'existing').length
  return (
    <Card
      title="Changes"
      actions={
        count > 0 && <span class="muted">{formatPlural(count, 'change')}, newest first</span>
      }
      isFlush
    >
      {entries.length > 0 && <EntryTable history={history} />}
      {entries.length === 0 && lastPage.next === null && (
        <Empty icon="clock" title="No changes to show">
          This path has no retained changes that you may read.
        </Empty>
      )}
      <div class="history-end stack">
        {count > 0 && entries.every(({ sessionId }) => sessionId === null) && (
          <p class="muted">To see who made a change, you need the admin permission on the node.</p>
        )}
        <WriteError title="Older changes were not read" error={olderRequest.error} />
        {lastPage.next === null ? (
          <Beginning {...lastPage.beginsAt} />
        ) : (
          <div class="row">
            <Button aria-busy={olderRequest.isBusy} onClick={history.loadOlder}>
              Show older changes
            </Button>
          </div>
        )}
      </div>
    </Card>
  )
}

function Beginning({ zxid, timeMs }: NodeHistory['beginsAt']) {
  if (zxid === '0x0')
    return (
      <p class="muted">The retained history is complete: it begins with the first transaction.</p>
    )
  return (
    <p class="muted">
      The retained history begins {timeMs > 0 && `at ${formatDateTime(timeMs)}, `}after zxid{' '}
      <code>{zxid}</code>. Earlier changes are not available.
    </p>
  )
}
