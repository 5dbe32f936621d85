/** The control to move a unit to another group. The server decides who may use it. */
import type { PartitionGroup, PartitionPlace } from '@quorate/admin/v1/contract/partitions'
import { useState } from 'preact/hooks'
import { request } from '../../api/request.ts'
import { Confirmation } from '../../components/confirmation.tsx'
import { Field } from '../../components/field.tsx'
import { toast } from '../../components/toast.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatCount, formatPlural } from '../../format/format.ts'
import { groupName } from './partition-tables.tsx'

export interface MoveDialogProps {
  readonly place: PartitionPlace
  readonly groups: readonly PartitionGroup[]
  readonly reload: () => void
  readonly onClose: () => void
}

export function MoveDialog({ place: { unit, group }, groups, reload, onClose }: MoveDialogProps) {
  const targets = groups.filter(({ id, state }) => id !== group && state !== 'retiring')
  // The root group comes first in the list, but is the last choice.
  const [to, setTo] = useState(targets.find(({ id }) => id !== 0)?.id ?? 0)
  const write = useWrite(reload)
  const move = async (): Promise<void> => {
    await request('POST /v1/partitions/moves', { body: { unit, to } })
    toast('The move has begun')
  }
  return (
    <Confirmation
      title="Move this unit?"
      action="Move the unit"
      {...{ write, change: move, onClose }}
    >
      <p>
        <code>
          <UserText text={unit} isPath />
        </code>{' '}
        is in {group === 0 ? 'the root group' : `group ${group}`}. Its writes wait while it moves.
        The balancer then leaves it in place for an hour.
      </p>
      <Field label="Move to">
        <select value={to} onChange={(event) => setTo(Number(event.currentTarget.value))}>
          {targets.map(({ id, unitCount, writesPerSecond }) => (
            <option key={id} value={id}>
              {groupName(id)}: {formatPlural(unitCount, 'unit')}, {formatCount(writesPerSecond)}{' '}
              writes/s
            </option>
          ))}
        </select>
      </Field>
      <WriteError title="The unit was not moved" error={write.error} />
    </Confirmation>
  )
}
