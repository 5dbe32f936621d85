import type { NodeAcl } from '@quorate/admin/v1/contract/nodes'
import { useState } from 'preact/hooks'
import { isReadOnly } from '../../../api/identity.ts'
import { Button } from '../../../components/button.tsx'
import { Card } from '../../../components/card.tsx'
import { AclDialog } from './acl-dialog.tsx'
import { AclTable } from './acl-table.tsx'

export interface AclCardProps {
  readonly current: NodeAcl | undefined
  readonly reload: () => void
}

/** An open dialog keeps its draft if the ACL becomes unreadable. */
export function AclCard({ current, reload }: AclCardProps) {
  const [opened, setOpened] = useState<NodeAcl>()
  const edit = !isReadOnly.value && (
    <Button icon="edit" onClick={() => setOpened(current)}>
      Edit ACL
    </Button>
  )
  return (
    <>
      {current && (
        <Card title="Access control list" actions={edit} isFlush>
          <AclTable label="Access control list" acl={current.acl} />
        </Card>
      )}
      {opened && (
        <AclDialog
          opened={opened}
          current={current}
          reload={reload}
          onClose={() => setOpened(undefined)}
        />
      )}
    </>
  )
}
