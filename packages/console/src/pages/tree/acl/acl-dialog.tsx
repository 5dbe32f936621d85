/** Edits an ACL. A save carries the ACL version that the dialog started from. */
import type { AclEntry, NodeAcl, Permission, SetAclBody } from '@quorate/admin/v1/contract/nodes'
import { useState } from 'preact/hooks'
import { identity } from '../../../api/identity.ts'
import { request } from '../../../api/request.ts'
import { Button } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Notice } from '../../../components/states.tsx'
import { toast } from '../../../components/toast.tsx'
import { useWrite, WriteError } from '../../../components/use-write.tsx'
import { AclEntryFields } from './acl-entry-fields.tsx'
import { entryProblem, permissionsAtRisk } from './acl-rules.ts'
import { AclTable } from './acl-table.tsx'

export interface AclDialogProps {
  readonly opened: NodeAcl
  /** Undefined if the ACL cannot be read any more. */
  readonly current: NodeAcl | undefined
  readonly reload: () => void
  readonly onClose: () => void
}

const newEntry: AclEntry = { scheme: 'world', id: 'anyone', permissions: ['read'] }

export function AclDialog({ opened, current, reload, onClose }: AclDialogProps) {
  const [base, setBase] = useState(opened)
  const [acl, setAcl] = useState(opened.acl)
  const [acceptedAcl, setAcceptedAcl] = useState<AclEntry[]>()
  const write = useWrite(reload)
  const { aversion, czxid } = base.stat
  const isOutdated = current && (current.stat.aversion !== aversion || current.stat.czxid !== czxid)
  const atRisk =
    acl === base.acl ? [] : permissionsAtRisk(acl, base.acl, identity.value?.identities ?? [])
  const isRefused = write.error?.code === 'BAD_VERSION'
  const isValid = acl.every((entry) => entryProblem(entry) === undefined)
  const canSave = acl !== base.acl && isValid && (atRisk.length === 0 || acceptedAcl === acl)
  const save = (event: Event): void => {
    event.preventDefault()
    if (!canSave) return
    write.run(async () => {
      const body: SetAclBody = { acl, aversion, czxid }
      await request('PUT /v1/acl', { query: { path: base.path }, body })
      toast('Saved the ACL')
      onClose()
    })
  }
  const rebase = ({ currentTarget }: { currentTarget: HTMLButtonElement }): void => {
    currentTarget.form?.querySelector('select')?.focus()
    write.reset()
    setBase(current!)
  }
  return (
    <Dialog title="Edit the ACL" onClose={onClose}>
      <form class="stack tree-wide-form" onSubmit={save}>
        <Entries acl={acl} onChange={setAcl} />
        {isValid && atRisk.length > 0 && (
          <Lockout
            atRisk={atRisk}
            isAccepted={acceptedAcl === acl}
            onAccept={(yes) => setAcceptedAcl(yes ? acl : undefined)}
          />
        )}
        {!(isRefused && isOutdated) && <WriteError title="Not saved" error={write.error} />}
        {isOutdated && !write.isBusy && (
          <Notice
            tone="warning"
            title={`${isRefused ? 'Not saved. ' : ''}Another client has changed the ACL`}
          >
            <AclTable label="Current ACL" acl={current.acl} />
            <Button onClick={rebase}>Base my draft on this ACL</Button>
          </Notice>
        )}
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" variant="primary" disabled={!canSave} aria-busy={write.isBusy}>
            Save ACL
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

function Entries({
  acl,
  onChange,
}: {
  readonly acl: AclEntry[]
  readonly onChange: (acl: AclEntry[]) => void
}) {
  return (
    <>
      {acl.map((entry, index) => (
        <AclEntryFields
          key={index}
          label={`Entry ${index + 1}`}
          entry={entry}
          onChange={(next) => onChange(acl.with(index, next))}
          onRemove={acl.length > 1 ? () => onChange(acl.toSpliced(index, 1)) : undefined}
        />
      ))}
      <div>
        <Button icon="plus" onClick={() => onChange([...acl, newEntry])}>
          Add entry
        </Button>
      </div>
    </>
  )
}

interface LockoutProps {
  readonly atRisk: readonly Permission[]
  readonly isAccepted: boolean
  readonly onAccept: (isAccepted: boolean) => void
}

function Lockout({ atRisk, isAccepted, onAccept }: LockoutProps) {
  const actions = atRisk.map((each) =>
    each === 'read' ? 'read this node' : 'change this ACL again',
  )
  return (
    <Notice tone="warning" title="You may lock yourself out">
      <p>No entry is known to let you {actions.join(' or ')}.</p>
      <label class="tree-check">
        <input
          type="checkbox"
          checked={isAccepted}
          onChange={(event) => onAccept(event.currentTarget.checked)}
        />
        I accept losing access
      </label>
    </Notice>
  )
}
