/**
 * Undoes the delete of the selected node. The node's history identifies that delete, so the server does not have to guess it.
 * The address holds the request, so that it outlasts a sign-in and a reload: `&undo=last`, or the czxid of the deleted node.
 */
import type { ApiError } from '@quorate/admin/v1/client/api-error'
import type { HistoryEntry } from '@quorate/admin/v1/contract/changes'
import { useLayoutEffect, useState } from 'preact/hooks'
import { openSignIn } from '../../../api/identity.ts'
import { useResource } from '../../../api/use-resource.ts'
import { Button } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Empty, ErrorState, Loading } from '../../../components/states.tsx'
import { formatDateTime } from '../../../format/format.ts'
import { UndoSteps } from '../../timeline/undo-dialog.tsx'

/** The server ends a search of the history after 25 seconds. */
const timeoutMs = 40_000

interface Wanted {
  readonly path: string
  /** A client may have created and deleted the path again. Undefined selects the latest delete. */
  readonly czxid: string | undefined
}

export function UndoDeleteDialog({
  onClose,
  ...wanted
}: Wanted & { readonly onClose: () => void }) {
  return (
    <Dialog title="Undo this delete?" onClose={onClose}>
      <DeleteSearch {...wanted} />
    </Dialog>
  )
}

function DeleteSearch({ path, czxid }: Wanted) {
  const [before, setBefore] = useState<string>()
  const [found, setFound] = useState<HistoryEntry>()
  // The delete is usually the newest entry, and the one before it may need a search of the server's files.
  const { data, error, reload } = useResource(found ? undefined : 'GET /v1/history', {
    query: { path, before, limit: before === undefined ? 1 : 100 },
    timeoutMs,
  })
  useLayoutEffect(() => {
    const entry = data?.entries.find(
      ({ type, stat }) => type === 'deleted' && (!czxid || !stat || stat.czxid === czxid),
    )
    if (entry) setFound(entry)
    else if (data?.next) setBefore(data.next)
  }, [data])
  if (found?.stat?.ephemeralOwner) {
    return (
      <Empty title="An ephemeral node cannot be brought back">
        It belonged to a session, so only its client can create it again.
      </Empty>
    )
  }
  if (found) {
    const toZxid = `0x${(BigInt(found.zxid) - 1n).toString(16)}`
    return <UndoSteps path={path} target={{ toZxid, toTime: found.timeMs - 1 }} />
  }
  if (error) return <Refusal error={error} onRetry={reload} />
  if (data?.next !== null) return <Loading />
  const { zxid, timeMs } = data.beginsAt
  return (
    <Empty icon="clock" title="The history has no delete of this node">
      {zxid === '0x0'
        ? 'The node was never deleted, or you may not read it.'
        : `The retained history begins ${timeMs > 0 ? `at ${formatDateTime(timeMs)}` : `after zxid ${zxid}`}. If the node was deleted earlier, only a backup can bring it back.`}
    </Empty>
  )
}

function Refusal({ error, onRetry }: { readonly error: ApiError; readonly onRetry: () => void }) {
  if (error.code === 'UNIMPLEMENTED') {
    return (
      <Empty icon="clock" title="This server keeps no history">
        An undo needs the history, which is turned off. Only a backup can bring the node back.
      </Empty>
    )
  }
  if (error.status !== 401) return <ErrorState error={error} onRetry={onRetry} />
  return (
    <Empty icon="lock" title="Sign in to undo this delete">
      <p>
        An undo reads earlier values, so it needs the login of the administrator or of a user. The
        password of the user admin is in the file admin-password in a server's data directory,
        unless you have configured another.
      </p>
      <Button variant="primary" onClick={openSignIn}>
        Sign in
      </Button>
    </Empty>
  )
}
