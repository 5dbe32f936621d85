/** An administrator's controls for planned maintenance. A server drains only itself, so other servers are drained in their own consoles. */
import type { EnsembleMember } from '@quorate/admin/v1/contract/ensemble'
import type { Drain } from '@quorate/admin/v1/contract/maintenance'
import { useState } from 'preact/hooks'
import { ensemble } from '../../api/ensemble.ts'
import { request } from '../../api/request.ts'
import type { Resource } from '../../api/use-resource.ts'
import { Button } from '../../components/button.tsx'
import { Confirmation } from '../../components/confirmation.tsx'
import { Notice } from '../../components/states.tsx'
import { toast } from '../../components/toast.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { formatPlural } from '../../format/format.ts'

/** Such as ` (zk2:2181)`. An ID alone does not tell which machine is meant. */
function addressSuffix(id: number | undefined): string {
  const address = ensemble.value.data?.members.find((member) => member.id === id)?.address
  return address === undefined ? '' : ` (${address})`
}

export function TransferButton({ member }: { readonly member: EnsembleMember }) {
  const [isOpen, setOpen] = useState(false)
  const canLead = member.isVoter && member.role === 'follower' && member.notReady !== 'DRAINING'
  return (
    <>
      {canLead && (
        <Button
          variant="quiet"
          icon="crown"
          label={`Make server ${member.id}${addressSuffix(member.id)} the leader`}
          onClick={() => setOpen(true)}
        />
      )}
      {isOpen && <TransferDialog to={member.id} onClose={() => setOpen(false)} />}
    </>
  )
}

function TransferDialog({ to, onClose }: { readonly to: number; readonly onClose: () => void }) {
  const write = useWrite(ensemble.value.reload)
  const transfer = async (): Promise<void> => {
    const done = await request('POST /v1/leader/transfer', { body: { to } })
    toast(`Server ${done.to}${addressSuffix(done.to)} is the leader`)
  }
  return (
    <Confirmation
      title={`Make server ${to}${addressSuffix(to)} the leader?`}
      action="Transfer leadership"
      {...{ write, change: transfer, onClose }}
    >
      <p>Requests pause briefly during the transfer. Clients stay connected.</p>
      <WriteError title="The transfer failed" error={write.error} />
    </Confirmation>
  )
}

export function DrainButton({ drain }: { readonly drain: Resource<Drain> }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      {drain.data?.state === 'active' && (
        <Button onClick={() => setOpen(true)}>Drain this server</Button>
      )}
      {isOpen && <DrainDialog drain={drain} onClose={() => setOpen(false)} />}
    </>
  )
}

function DrainDialog({
  drain: { data, reload },
  onClose,
}: {
  readonly drain: Resource<Drain>
  readonly onClose: () => void
}) {
  const write = useWrite(reload)
  const force = write.error?.code === 'DRAIN_UNSAFE'
  // Behind a load balancer, each request may reach another server. Only the one that the dialog names accepts this one.
  const [serverId] = useState(data?.serverId)
  const begin = (): Promise<unknown> =>
    request('POST /v1/drain', { query: { serverId }, body: { force } })
  return (
    <Confirmation
      title={`Drain this server${addressSuffix(serverId)}?`}
      action={force ? 'Drain anyway' : 'Drain'}
      isDangerous={force}
      {...{ write, change: begin, onClose }}
    >
      <p>
        The server hands over its leaderships, and moves its clients to other servers. It keeps
        voting, and accepts no clients until you undo the drain or restart it.
      </p>
      <WriteError title="The server was not drained" error={write.error} />
    </Confirmation>
  )
}

interface DrainNoticeProps {
  readonly drain: Resource<Drain>
  readonly canUndo: boolean
}

/** The progress of this server's drain, if there is one. */
export function DrainNotice({ drain: { data, reload }, canUndo }: DrainNoticeProps) {
  const write = useWrite(reload)
  if (data === undefined || data.state === 'active') return null
  const { state, clientCount, ledGroups, warning } = data
  const isDone = state === 'drained' && ledGroups.length === 0
  return (
    <>
      <Notice
        tone={warning === null ? 'info' : 'warning'}
        title={`This server${addressSuffix(data.serverId)} is ${isDone ? 'drained' : 'draining'}`}
      >
        <div class="row">
          <p>
            {isDone
              ? 'It has no clients, and is not a leader.'
              : `It still has ${formatPlural(clientCount, 'client')} and ${formatPlural(ledGroups.length, 'leadership')}.`}{' '}
            {warning}
          </p>
          {canUndo && (
            <Button aria-busy={write.isBusy} onClick={() => write.run(() => undo(data.serverId))}>
              Undo the drain
            </Button>
          )}
        </div>
      </Notice>
      <WriteError title="The drain was not undone" error={write.error} />
    </>
  )
}

async function undo(serverId: number): Promise<void> {
  await request('DELETE /v1/drain', { query: { serverId } })
  toast('This server accepts clients again')
}
