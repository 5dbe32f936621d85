/** Previews the undo of a delete, runs it, and shows the outcome. */
import type { LargeDelete } from '@quorate/admin/v1/contract/timeline'
import type { Undo } from '@quorate/admin/v1/contract/undo'
import { useState } from 'preact/hooks'
import { isReadOnly } from '../../api/identity.ts'
import { request } from '../../api/request.ts'
import { useResource } from '../../api/use-resource.ts'
import { Button } from '../../components/button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Facts } from '../../components/facts.tsx'
import { PreviewedNodes, Warnings } from '../../components/preview.tsx'
import { Loaded, Notice } from '../../components/states.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatBytes, formatDateTime, formatPlural } from '../../format/format.ts'

const timeoutMs = 3_600_000

export function UndoDialog({
  onClose,
  ...deleted
}: LargeDelete & { readonly onClose: () => void }) {
  return (
    <Dialog title="Undo this delete?" onClose={onClose}>
      <UndoSteps {...deleted} />
    </Dialog>
  )
}

export function UndoSteps({ path, target }: Pick<LargeDelete, 'path' | 'target'>) {
  const preview = useResource('GET /v1/undo', { query: { path, ...target }, timeoutMs })
  const [outcome, setOutcome] = useState<Undo>()
  const write = useWrite(() => {})
  const plan = outcome === undefined && !isReadOnly.value ? preview.data : undefined
  const partial = plan !== undefined && plan.lost.count > 0
  const apply = async (): Promise<void> => {
    const query = { path, ...plan!.target, partial }
    setOutcome(await request('POST /v1/undo', { query, timeoutMs }))
  }
  return (
    <div class="stack">
      <code>
        <UserText text={path} isPath />
      </code>
      <Loaded resource={{ ...preview, data: outcome ?? preview.data }}>
        {(undo) => <Report {...undo} isDone={undo === outcome} />}
      </Loaded>
      {isReadOnly.value && (
        <Notice>This server's console is read-only, so it cannot restore them.</Notice>
      )}
      {write.isBusy && <Notice>The undo continues even if you close this page.</Notice>}
      <WriteError title="The undo failed" error={write.error} />
      {plan !== undefined && plan.restored.count > 0 && (
        <div class="dialog-actions">
          <Button variant="primary" aria-busy={write.isBusy} onClick={() => write.run(apply)}>
            {partial ? 'Restore the rest' : 'Restore'}
          </Button>
        </div>
      )}
    </div>
  )
}

function Report(undo: Undo & { readonly isDone: boolean }) {
  const who = undo.clients.map((it) => [...it.identities, it.address, it.session].join(' '))
  return (
    <>
      <Facts
        items={[
          ['Deleted', `${formatPlural(undo.nodeCount, 'node')}, ${formatBytes(undo.valueBytes)}`],
          ['When', formatDateTime(undo.startedAt)],
          ['By', <UserText key="by" text={who.join(', ') || 'Needs the ADMIN permission'} />],
        ]}
      />
      <Notice tone={undo.isDone ? 'good' : 'info'}>
        {undo.isDone ? 'Restored' : 'This restores'} {formatPlural(undo.restored.count, 'node')}.
        Newer data is kept.
      </Notice>
      <PreviewedNodes
        title={undo.isDone ? 'Nodes that are back' : 'Nodes that come back'}
        {...undo.restored}
      />
      <PreviewedNodes title="Collisions and other conflicts" {...undo.conflicts} />
      <PreviewedNodes
        title="Ephemeral nodes whose owners must register again"
        {...undo.ephemerals}
      />
      {undo.lost.count > undo.forgotten.count && (
        <>
          <PreviewedNodes title="Values that this server no longer has" {...undo.lost} />
          <Advice lead="To search the other servers too, run" command={undo.command} />
        </>
      )}
      {undo.forgotten.count > 0 && (
        <>
          <PreviewedNodes title="Values that were forgotten" {...undo.forgotten} />
          <Advice
            lead="A server's data directory still has forgotten values, until its logs are purged. On that machine, run"
            command={`${undo.command} --from DATADIR`}
          />
        </>
      )}
      <Warnings texts={undo.warnings} />
    </>
  )
}

function Advice({ lead, command }: { readonly lead: string; readonly command: string }) {
  return (
    <p>
      {lead}{' '}
      <code>
        <UserText text={command} />
      </code>
    </p>
  )
}
