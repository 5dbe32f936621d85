/** An administrator's control to end a session. */
import type { SessionDetail } from '@quorate/admin/v1/contract/sessions'
import { useState } from 'preact/hooks'
import { request } from '../../api/request.ts'
import { Button } from '../../components/button.tsx'
import { Confirmation } from '../../components/confirmation.tsx'
import { toast } from '../../components/toast.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { formatPlural } from '../../format/format.ts'

interface Props {
  readonly session: SessionDetail
  readonly reload: () => void
}

export function EndSessionButton(props: Props) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      {props.session.end === null && (
        <Button variant="danger" onClick={() => setOpen(true)}>
          End this session
        </Button>
      )}
      {isOpen && <EndSessionDialog {...props} onClose={() => setOpen(false)} />}
    </>
  )
}

function EndSessionDialog({ session, reload, onClose }: Props & { readonly onClose: () => void }) {
  const { id, ephemeralCount } = session
  const write = useWrite(reload)
  const end = async (): Promise<void> => {
    await request('DELETE /v1/sessions/:id', { params: { id } })
    toast('The session has ended')
  }
  const nodes = ephemeralCount ? formatPlural(ephemeralCount, 'ephemeral node') : 'ephemeral nodes'
  return (
    <Confirmation
      title={`End session ${id}?`}
      action="End the session"
      isDangerous
      {...{ write, change: end, onClose }}
    >
      <p>
        The session expires at once, and loses its {nodes} and any lock that it holds. Its client
        may keep working until it notices that, and can then open a new session.
      </p>
      <WriteError title="The session was not ended" error={write.error} />
    </Confirmation>
  )
}
