/** Confirms a deletion. The server refuses it if the node has changed, or has more descendants than the dialog says. */
import type { TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useState } from 'preact/hooks'
import { request } from '../../../api/request.ts'
import { navigate } from '../../../app/router.ts'
import { Button } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Field } from '../../../components/field.tsx'
import { Notice } from '../../../components/states.tsx'
import { toast } from '../../../components/toast.tsx'
import { useWrite, WriteError } from '../../../components/use-write.tsx'
import { UserText } from '../../../components/user-text.tsx'
import { formatCount, formatPlural } from '../../../format/format.ts'
import { useClosing } from '../subtree/use-closing.ts'

const descendantsMax = 10_000

export interface DeleteDialogProps {
  /** The node as it was when the dialog opened. */
  readonly node: TreeNode
  readonly reload: () => void
  readonly onDeleted: () => void
  readonly onClose: () => void
}

export function DeleteDialog({ node, reload, onDeleted, onClose }: DeleteDialogProps) {
  const { path, stat, descendantCount } = node
  const [typed, setTyped] = useState('')
  const write = useWrite(reload)
  const { signal: closed } = useClosing()
  const recursive = descendantCount > 0
  const isEphemeral = stat.ephemeralOwner !== null
  const isTooLarge = descendantCount > descendantsMax
  const canDelete = !isTooLarge && (!recursive || typed.trim() === 'delete')
  const remove = (event: Event): void => {
    event.preventDefault()
    if (!canDelete) return
    write.run(async () => {
      const { version, czxid } = stat
      const query = { path, version, czxid, recursive, descendantsMax: descendantCount }
      const { deletedCount } = await request('DELETE /v1/node', { query })
      const undo = { label: 'Undo', run: () => navigate('tree', { path, undo: czxid }) }
      if (isEphemeral) toast('Deleted an ephemeral node. Only its client can create it again.')
      else toast(`Deleted ${formatPlural(deletedCount, 'node')}`, undo)
      // The user may have gone on to other work while the request was in flight.
      if (closed.aborted) return
      onClose()
      onDeleted()
    })
  }
  return (
    <Dialog title="Delete this node?" onClose={onClose}>
      <form class="stack" onSubmit={remove}>
        <p>
          This deletes{' '}
          <code>
            <UserText text={path} />
          </code>
          {recursive && <strong> and {formatPlural(descendantCount, 'descendant')}</strong>}. While
          the history lasts, an undo can bring back nodes that are not ephemeral.
        </p>
        {isEphemeral && (
          <Notice tone="warning">
            This node belongs to a live session, which may hold a lock with it.
          </Notice>
        )}
        {isTooLarge && <TooLarge />}
        {recursive && !isTooLarge && (
          <Field label="Type “delete” to confirm">
            <input
              value={typed}
              autocomplete="off"
              onInput={(event) => setTyped(event.currentTarget.value)}
            />
          </Field>
        )}
        <WriteError title="The deletion failed" error={write.error} />
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button
            type="submit"
            variant="danger"
            icon="trash"
            disabled={!canDelete}
            aria-busy={write.isBusy}
          >
            Delete
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

function TooLarge() {
  return (
    <Notice tone="warning">
      The console deletes at most {formatCount(descendantsMax)} descendants. Use{' '}
      <code>deleteall</code> in the shell.
    </Notice>
  )
}
