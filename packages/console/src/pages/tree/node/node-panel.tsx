/** The selected node: its path, value, Stat and ACL, or its history. */
import type { NodeStat, TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useState } from 'preact/hooks'
import { isReadOnly } from '../../../api/identity.ts'
import { request } from '../../../api/request.ts'
import { type Resource, useResource } from '../../../api/use-resource.ts'
import { changeQuery, href, route } from '../../../app/router.ts'
import { Button } from '../../../components/button.tsx'
import { Card } from '../../../components/card.tsx'
import { Facts } from '../../../components/facts.tsx'
import { Empty, ErrorState, Loading } from '../../../components/states.tsx'
import { Tabs } from '../../../components/tabs.tsx'
import { PathLink, SessionLink, UserText } from '../../../components/user-text.tsx'
import { formatBytes, formatCount, formatDateTime, unknownValue } from '../../../format/format.ts'
import { AclCard } from '../acl/acl-card.tsx'
import { HistoryTab } from '../history/history-tab.tsx'
import { ancestorsOf, nameOf, parentOf } from '../paths.ts'
import { setDraft } from '../value/drafts.ts'
import { SubtreeActions } from '../subtree/subtree-actions.tsx'
import { ValueCard } from '../value/value-card.tsx'
import { ChildrenCard } from './children-card.tsx'
import { CreateDialog } from './create-dialog.tsx'
import { DeleteDialog } from './delete-dialog.tsx'
import { JobsCard } from './jobs-card.tsx'
import { UndoDeleteDialog } from './undo-delete.tsx'

export interface NodePanelProps {
  readonly path: string
  readonly resource: Resource<TreeNode>
  /** Called after the user has created or deleted a child of `parent`, with the node to show next. */
  readonly onChanged: (parent: string, next: string) => void
}

const tabs = [
  { value: 'details', label: 'Details' },
  { value: 'history', label: 'History' },
] as const

function showTab(tab: string): void {
  changeQuery({ tab: tab === 'history' ? tab : undefined })
}

export function NodePanel(props: NodePanelProps) {
  const { path, resource } = props
  const { query } = route.value
  const tab = query.get('tab') === 'history' ? 'history' : 'details'
  const undo = query.get('undo')
  const closeUndo = (): void => {
    changeQuery({ undo: undefined }, { replace: true })
    resource.reload()
  }
  return (
    <section class="stack" aria-label="Selected node">
      <div class="node-head">
        <h2 class="node-path mono">
          {ancestorsOf(path).map((ancestor) => (
            <span key={ancestor}>
              <PathLink path={ancestor} text={nameOf(ancestor)} />
              {ancestor !== '/' && '/'}
            </span>
          ))}
          <UserText text={nameOf(path)} />
        </h2>
        <div class="row">
          {resource.data?.stat.ephemeralOwner === null && (
            <SubtreeActions
              path={path}
              onImported={(root) => props.onChanged(parentOf(root), root)}
            />
          )}
          {!isReadOnly.value && <NodeActions {...props} />}
        </div>
      </div>
      <Tabs label="Views of the node" tabs={tabs} value={tab} onChange={showTab}>
        {tab === 'details' ? (
          <Details {...props} />
        ) : resource.isLoading ? (
          <Loading />
        ) : (
          <HistoryTab path={path} node={resource} />
        )}
      </Tabs>
      {undo !== null && (
        <UndoDeleteDialog
          key={undo}
          path={path}
          czxid={undo === 'last' ? undefined : undo}
          onClose={closeUndo}
        />
      )}
    </section>
  )
}

function Details({ path, resource }: NodePanelProps) {
  const { data: node, error, isLoading } = resource
  // A user with the admin permission can see and repair the ACL of a node that is not readable.
  const aclOnly = useResource(error?.status === 403 ? 'GET /v1/acl' : undefined, {
    query: { path },
  })
  const reload = (): void => {
    resource.reload()
    aclOnly.reload()
  }
  const children = node && node.stat.numChildren > 0 && <ChildrenCard node={node} />
  return (
    <>
      {node === undefined && (
        <Card>
          {error?.code === 'NO_NODE' ? (
            <MissingNode path={path} />
          ) : error ? (
            <ErrorState error={error} onRetry={reload} />
          ) : (
            <Loading />
          )}
        </Card>
      )}
      {node && <JobsCard key={path} node={node} />}
      {node?.stat.dataLength === 0 && children}
      {!isLoading && <ValueCard path={path} node={node} reload={reload} />}
      {node?.stat.dataLength !== 0 && children}
      {node && <StatCard stat={node.stat} />}
      <AclCard current={node ?? aclOnly.data} reload={reload} />
    </>
  )
}

function MissingNode({ path }: { readonly path: string }) {
  const parent = useResource('GET /v1/acl', { query: { path: parentOf(path) } })
  return (
    <Empty icon="search" title="This node does not exist">
      <p>
        It appears here as soon as a client creates it. If it was deleted, you can undo that, or see{' '}
        <a href={href('tree', { path, tab: 'history' })}>its earlier values</a>.
      </p>
      {parent.error?.code === 'NO_NODE' && (
        <p>
          Its parent does not exist either. If both were deleted, an undo of{' '}
          <PathLink path={parentOf(path)} /> also brings back the siblings.
        </p>
      )}
      <Button onClick={() => changeQuery({ undo: 'last' }, { replace: true })}>
        Undo the delete
      </Button>
    </Empty>
  )
}

function NodeActions({ path, resource: { data: node, error, reload }, onChanged }: NodePanelProps) {
  const [isCreating, setCreating] = useState(false)
  const [nodeToDelete, setNodeToDelete] = useState<TreeNode>()
  // The watch does not report changes deeper in the subtree, so the descendants are counted again.
  const confirmDelete = async (shown: TreeNode): Promise<void> => {
    const fresh = await request('GET /v1/node', { query: { path } }).catch(() => shown)
    setNodeToDelete({ ...shown, descendantCount: fresh.descendantCount })
  }
  const onDeleted = (): void => {
    setDraft(path, undefined)
    onChanged(parentOf(path), parentOf(path))
  }
  const canHaveChildren = node ? node.stat.ephemeralOwner === null : error?.status === 403
  return (
    <div class="row">
      {canHaveChildren && (
        <Button icon="plus" onClick={() => setCreating(true)}>
          New child
        </Button>
      )}
      {node && path !== '/' && (
        <Button variant="danger" icon="trash" onClick={() => void confirmDelete(node)}>
          Delete
        </Button>
      )}
      {isCreating && (
        <CreateDialog
          parent={path}
          parentAcl={node?.acl}
          onCreated={(created) => onChanged(parentOf(created), created)}
          onClose={() => setCreating(false)}
        />
      )}
      {nodeToDelete && (
        <DeleteDialog
          node={nodeToDelete}
          reload={reload}
          onDeleted={onDeleted}
          onClose={() => setNodeToDelete(undefined)}
        />
      )}
    </div>
  )
}

function StatCard({ stat }: { readonly stat: NodeStat }) {
  return (
    <Card title="Stat">
      <Facts
        items={[
          ['Size', formatBytes(stat.dataLength)],
          ['Children', formatCount(stat.numChildren)],
          [
            'Ephemeral owner',
            stat.ephemeralOwner === null ? 'None' : <SessionLink id={stat.ephemeralOwner} />,
          ],
          ['Created', time(stat.ctime)],
          ['Modified', time(stat.mtime)],
          ['Version', stat.version],
          ['Child version', stat.cversion],
          ['ACL version', stat.aversion],
          ['Created in (czxid)', <code>{stat.czxid}</code>],
          ['Modified in (mzxid)', <code>{stat.mzxid}</code>],
          ['Children changed in (pzxid)', <code>{stat.pzxid}</code>],
        ]}
      />
    </Card>
  )
}

/** The built-in nodes have no times. */
function time(epochMs: number): string {
  return epochMs === 0 ? unknownValue : formatDateTime(epochMs)
}
