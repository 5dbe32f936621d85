/** The schedule of backups, the last good one, and an administrator's control to take one now. */
import type { Backups } from '@quorate/admin/v1/contract/backups'
import { useState } from 'preact/hooks'
import { mayAdminister } from '../../api/identity.ts'
import { request } from '../../api/request.ts'
import { useResource } from '../../api/use-resource.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { Confirmation } from '../../components/confirmation.tsx'
import { Facts } from '../../components/facts.tsx'
import { Loaded, Notice } from '../../components/states.tsx'
import { toast } from '../../components/toast.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { UserText } from '../../components/user-text.tsx'
import {
  formatAgo,
  formatBytes,
  formatDateTime,
  formatDuration,
  unknownValue,
} from '../../format/format.ts'
import { BackupList, RestorableTime } from './backup-list.tsx'

const refreshMs = 3_000
/** The request lasts until the backup is verified. */
const timeoutMs = 3_600_000

export function BackupCard() {
  const resource = useResource('GET /v1/backups', { refreshMs })
  const [isOpen, setOpen] = useState(false)
  const [isListed, setListed] = useState(false)
  const { data, reload } = resource
  const actions = data?.schedule && (
    <>
      {data.isRunning && <Badge tone="info">Running</Badge>}
      {data.isOverdue && <Badge tone="danger">Overdue</Badge>}
      <Button onClick={() => setListed(true)}>Restorable times</Button>
      {mayAdminister.value && <Button onClick={() => setOpen(true)}>Take a backup</Button>}
    </>
  )
  return (
    <Card title="Backups" actions={actions}>
      <Loaded resource={resource}>{(backups) => <Summary backups={backups} />}</Loaded>
      {isListed && <BackupList onClose={() => setListed(false)} />}
      {isOpen && <BackupDialog reload={reload} onClose={() => setOpen(false)} />}
    </Card>
  )
}

function Summary({ backups }: { readonly backups: Backups }) {
  const { schedule, last, archivedUntilMs, problem } = backups
  if (schedule === null) {
    return (
      <p class="muted">
        No backups are scheduled on this server. To schedule them, set{' '}
        <code class="nowrap">quorate.backup.dir</code> on every server. To download one now, run{' '}
        <code class="nowrap">quorate backup FILE</code>.
      </p>
    )
  }
  const age = last && `${formatAgo(0, last.ageMs)}, ${formatBytes(last.bytes)}`
  return (
    <div class="stack">
      {problem !== null && (
        <Notice tone="warning" title="The last attempt failed">
          <UserText text={problem} />
        </Notice>
      )}
      <Facts
        items={[
          ['Last good backup', age ?? 'None yet'],
          ['Taken at', last === null ? unknownValue : formatDateTime(last.timeMs)],
          [
            'Restorable until',
            archivedUntilMs === null ? unknownValue : <RestorableTime timeMs={archivedUntilMs} />,
          ],
          [
            'Schedule',
            `Every ${formatDuration(schedule.intervalMs)}, keeps ${schedule.retainCount}`,
          ],
        ]}
      />
      <p class="muted">
        {last !== null && last.serverId !== 0 ? `On server ${last.serverId}, in ` : 'In '}
        <code>
          <UserText text={last?.path ?? schedule.directory} isPath />
        </code>
      </p>
    </div>
  )
}

function BackupDialog({
  reload,
  onClose,
}: {
  readonly reload: () => void
  readonly onClose: () => void
}) {
  const write = useWrite(reload)
  return (
    <Confirmation
      title="Take a backup now?"
      action={write.isBusy ? 'Backing up…' : 'Back up'}
      {...{ write, change: takeBackup, onClose }}
    >
      <p>
        One server writes and verifies a backup while it keeps serving. The oldest backup is deleted
        if there are then more than the schedule keeps.
      </p>
      <WriteError title="The backup failed" error={write.error} />
    </Confirmation>
  )
}

async function takeBackup(): Promise<void> {
  await request('POST /v1/backups', { timeoutMs })
  toast('The backup is verified')
}
