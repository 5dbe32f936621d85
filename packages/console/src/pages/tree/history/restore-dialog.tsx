/** Confirms that an earlier value is written again. The write fails unless the node is still in the state that the dialog shows. */
import type { HistoryEntry } from '@quorate/admin/v1/contract/changes'
import type { CreateNodeBody, SetValueBody, TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useRef, useState } from 'preact/hooks'
import { request } from '../../../api/request.ts'
import { type Resource, useResource } from '../../../api/use-resource.ts'
import { Button } from '../../../components/button.tsx'
import { Confirmation } from '../../../components/confirmation.tsx'
import { Field } from '../../../components/field.tsx'
import { Notice } from '../../../components/states.tsx'
import { toast } from '../../../components/toast.tsx'
import { useWrite, WriteError } from '../../../components/use-write.tsx'
import { UserText } from '../../../components/user-text.tsx'
import { aclChoices } from '../node/create-dialog.tsx'
import { parentOf } from '../paths.ts'
import { DiffView } from './diff-view.tsx'
import { restoredVersion, type Version } from './versions.ts'

export interface RestoreDialogProps {
  readonly path: string
  readonly version: Version
  readonly entries: readonly HistoryEntry[]
  readonly node: Resource<TreeNode>
  readonly onRestored: () => void
  readonly onClose: () => void
}

export function RestoreDialog(props: RestoreDialogProps) {
  const [opened] = useState(props.node.data)
  return opened ? <Overwrite {...props} opened={opened} /> : <Recreate {...props} />
}

function Overwrite(props: RestoreDialogProps & { readonly opened: TreeNode }) {
  const { path, version, node, onRestored, onClose } = props
  const [{ stat, value }, setReplaced] = useState(props.opened)
  const description = useRef<HTMLParagraphElement>(null)
  const write = useWrite(node.reload)
  const change = async (): Promise<void> => {
    const body: SetValueBody = { value: version.value, version: stat.version, czxid: stat.czxid }
    const written = await request('PUT /v1/node', { query: { path }, body })
    toast(`Restored as version ${written.stat.version}`)
    onRestored()
  }
  const isConflict = write.error?.code === 'BAD_VERSION'
  const now = node.data
  const newer = now && (now.stat.version !== stat.version || now.stat.czxid !== stat.czxid) && now
  const compareWith = (current: TreeNode): void => {
    write.reset()
    setReplaced(current)
    description.current?.focus()
  }
  return (
    <Confirmation
      title="Restore this value?"
      action="Restore"
      write={write}
      change={change}
      onClose={onClose}
    >
      <p ref={description} class="tree-wide-form" tabIndex={-1}>
        The value of version {version.stat.version} replaces version {stat.version} of{' '}
        <code>
          <UserText text={path} />
        </code>
        , as a new version. The ACL stays as it is.
      </p>
      <DiffView label="What the restore changes" before={value} after={version.value} />
      {(stat.czxid !== version.stat.czxid || stat.aversion !== version.stat.aversion) && (
        <Notice tone="warning">
          This value was written under another ACL, or to an earlier node at this path. Everyone who
          may read the node now will be able to read it.
        </Notice>
      )}
      {stat.ephemeralOwner !== null && (
        <Notice tone="warning">This node belongs to a live session, and stays ephemeral.</Notice>
      )}
      {newer && !write.isBusy && (
        <Notice
          tone="warning"
          title={isConflict ? 'Not restored: version conflict' : 'The value has changed'}
        >
          <div class="stack">
            <p>
              {newer.stat.czxid === stat.czxid
                ? `The node is now at version ${newer.stat.version}.`
                : 'The node was deleted and created again.'}{' '}
              Review its value before you replace it.
            </p>
            <div class="row">
              <Button onClick={() => compareWith(newer)}>
                Compare with version {newer.stat.version}
              </Button>
            </div>
          </div>
        </Notice>
      )}
      {!(isConflict && newer) && <WriteError title="Not restored" error={write.error} />}
    </Confirmation>
  )
}

/** The history does not show ACLs, so the user must choose one. There is no default, which could be wider than the former ACL. */
function Recreate({ path, version, entries, node, onRestored, onClose }: RestoreDialogProps) {
  const parent = useResource('GET /v1/acl', { query: { path: parentOf(path) } })
  const acls = aclChoices(parent.data?.acl)
  const [access, setAccess] = useState('')
  const write = useWrite(node.reload)
  const isVersionRefused = write.error?.code === 'UNIMPLEMENTED'
  const isOrphan = parent.error?.code === 'NO_NODE'
  const change = async (): Promise<void> => {
    const body: CreateNodeBody = { value: version.value, acl: acls.get(access)! }
    if (!isVersionRefused) body.version = restoredVersion(entries, version)
    await request('POST /v1/node', { query: { path }, body })
    toast('Created the node again')
    onRestored()
  }
  return (
    <Confirmation
      title="Create this node again?"
      action={isVersionRefused ? 'Restore with version 0' : 'Restore'}
      isDisabled={isOrphan || !acls.has(access)}
      write={write}
      change={change}
      onClose={onClose}
    >
      <p>
        This creates{' '}
        <code>
          <UserText text={path} />
        </code>{' '}
        as a persistent node with the value of version {version.stat.version}, also if it was a
        container or had a TTL. Its children are not restored.
      </p>
      <Field label="Access" hint="The node’s former ACL is not restored. Choose who gets access.">
        <select value={access} onChange={(event) => setAccess(event.currentTarget.value)}>
          <option value="">Choose…</option>
          {[...acls.keys()].map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      </Field>
      {isOrphan && <Notice tone="warning">The parent does not exist. Restore it first.</Notice>}
      <WriteError title="Not restored" error={write.error} />
    </Confirmation>
  )
}
