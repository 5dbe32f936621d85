/** The limits with their current use, and the controls to change them. */
import type {
  LimitInUse,
  LimitList,
  LimitSetting,
  LimitSubject,
} from '@quorate/admin/v1/contract/traffic'
import { useState } from 'preact/hooks'
import { mayAdminister } from '../../api/identity.ts'
import { request } from '../../api/request.ts'
import type { Resource } from '../../api/use-resource.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { Confirmation } from '../../components/confirmation.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { toast } from '../../components/toast.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatBytes, formatCount, formatPlural } from '../../format/format.ts'

export interface LimitsCardProps {
  readonly resource: Resource<LimitList>
  readonly onAdd: () => void
  readonly onChange: (limit: LimitSetting) => void
}

const nameOf = ({ kind, subject }: LimitSubject): string => `${kind} ${subject}`

const columns: readonly Column<LimitInUse>[] = [
  { title: 'Subject', cell: (limit) => <UserText text={nameOf(limit)} isPath /> },
  { title: 'On each server', cell: measuresOf },
  {
    title: 'Mode',
    cell: ({ isReportOnly }) =>
      isReportOnly ? <Badge>Reports</Badge> : <Badge tone="accent">Enforced</Badge>,
  },
  { title: 'Matched/s', isNumeric: true, cell: (limit) => formatCount(limit.matchedPerSecond) },
  { title: 'Delayed/s', isNumeric: true, cell: (limit) => formatCount(limit.delayedPerSecond) },
  { title: 'Refused/s', isNumeric: true, cell: (limit) => formatCount(limit.refusedPerSecond) },
]

export function LimitsCard({ resource, onAdd, onChange }: LimitsCardProps) {
  const [removed, setRemoved] = useState<LimitSubject>()
  const actions: Column<LimitInUse> = {
    title: 'Actions',
    isNumeric: true,
    isWide: true,
    cell: (limit) => (
      <>
        <Button variant="quiet" icon="edit" label="Change" onClick={() => onChange(limit)} />
        <Button variant="quiet" icon="trash" label="Remove" onClick={() => setRemoved(limit)} />
      </>
    ),
  }
  const add = (
    <Button icon="plus" onClick={onAdd}>
      Add a limit
    </Button>
  )
  return (
    <Card title="Limits" actions={mayAdminister.value && add} isFlush>
      <Loaded resource={resource}>
        {({ limits }) =>
          limits.length === 0 ? (
            <Empty title="No limits are set">
              An administrator can limit an identity, an address range or a subtree.
            </Empty>
          ) : (
            <Table
              label="Limits"
              columns={mayAdminister.value ? [...columns, actions] : columns}
              rows={limits}
              rowKey={nameOf}
            />
          )
        }
      </Loaded>
      {removed && (
        <RemoveDialog
          limit={removed}
          reload={resource.reload}
          onClose={() => setRemoved(undefined)}
        />
      )}
    </Card>
  )
}

interface RemoveDialogProps {
  readonly limit: LimitSubject
  readonly reload: () => void
  readonly onClose: () => void
}

function RemoveDialog({ limit, reload, onClose }: RemoveDialogProps) {
  const write = useWrite(reload)
  const change = async (): Promise<void> => {
    await request('DELETE /v1/limits', {
      query: { kind: limit.kind, subject: limit.subject },
    })
    toast('The limit is removed')
  }
  return (
    <Confirmation
      title="Remove this limit?"
      action="Remove the limit"
      isDangerous
      {...{ write, change, onClose }}
    >
      <p>
        The limit of <UserText text={nameOf(limit)} isPath /> ends on all servers within about a
        second.
      </p>
      <WriteError title="The limit was not removed" error={write.error} />
    </Confirmation>
  )
}

export function measuresOf({
  requestsPerSecond,
  bytesPerSecond,
  sessions,
  watches,
  valueBytes,
}: LimitSetting): string {
  return [
    requestsPerSecond !== undefined && `${formatCount(requestsPerSecond)} requests/s`,
    bytesPerSecond !== undefined && `${formatBytes(bytesPerSecond)}/s`,
    sessions !== undefined && formatPlural(sessions, 'session'),
    watches !== undefined && `${formatCount(watches)} watches/session`,
    valueBytes !== undefined && `${formatBytes(valueBytes)}/value`,
  ]
    .filter(Boolean)
    .join(', ')
}
