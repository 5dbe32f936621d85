import type { AclEntry, CreateNodeBody } from '@quorate/admin/v1/contract/nodes'
import { useState } from 'preact/hooks'
import { authorization } from '../../../api/credentials.ts'
import { request } from '../../../api/request.ts'
import { Button } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Field } from '../../../components/field.tsx'
import { toast } from '../../../components/toast.tsx'
import { useWrite, WriteError } from '../../../components/use-write.tsx'
import { UserText } from '../../../components/user-text.tsx'
import { visibleText } from '../../../format/visible-text.ts'
import { isMasked, permissions } from '../acl/acl-rules.ts'
import { childPath } from '../paths.ts'
import { useClosing } from '../subtree/use-closing.ts'
import { checkValue, ValueInput } from '../value/value-input.tsx'
import { valueOf, type ValueText } from '../value/value-text.ts'

export interface CreateDialogProps {
  readonly parent: string
  readonly parentAcl: AclEntry[] | undefined
  readonly onCreated: (path: string) => void
  readonly onClose: () => void
}

const kinds = ['Persistent', 'Sequential', 'Container']

export function CreateDialog({ parent, parentAcl, onCreated, onClose }: CreateDialogProps) {
  const [acls] = useState(() => aclChoices(parentAcl))
  const [name, setName] = useState('')
  const [kind, setKind] = useState(kinds[0]!)
  const [access, setAccess] = useState([...acls.keys()][0]!)
  const [content, setContent] = useState<ValueText>({ format: 'text', text: '', lineEnding: '\n' })
  const write = useWrite(() => undefined)
  const { signal: closed } = useClosing()
  const { bytes } = checkValue(content)
  const path = childPath(parent, name)
  const sequential = kind === 'Sequential'
  const canCreate = bytes !== undefined && (name !== '' || sequential)
  const create = (event: Event): void => {
    event.preventDefault()
    if (!canCreate) return
    write.run(async () => {
      const body: CreateNodeBody = {
        value: valueOf(bytes),
        acl: acls.get(access),
        sequential,
        container: kind === 'Container',
      }
      const created = await request('POST /v1/node', {
        query: { path },
        body,
      })
      toast(`Created ${visibleText(created.path)}`)
      // The user may have gone on to other work while the request was in flight.
      if (closed.aborted) return
      onClose()
      onCreated(created.path)
    })
  }
  return (
    <Dialog title="Create a node" onClose={onClose}>
      <form class="stack tree-wide-form" onSubmit={create}>
        <Field label="Name" hint={<NewPath path={path} sequential={sequential} />}>
          <input
            class="mono"
            value={name}
            spellcheck={false}
            autocomplete="off"
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </Field>
        <ValueInput
          label="Value"
          content={content}
          rows={5}
          isLocked={write.isBusy}
          onChange={setContent}
        />
        <div class="tree-pair">
          <Choice label="Type" options={kinds} value={kind} onChange={setKind} />
          <Choice label="Access" options={[...acls.keys()]} value={access} onChange={setAccess} />
        </div>
        <WriteError title="Not created" error={write.error} />
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" variant="primary" disabled={!canCreate} aria-busy={write.isBusy}>
            Create
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

function NewPath({ path, sequential }: { readonly path: string; readonly sequential: boolean }) {
  return (
    <code>
      <UserText text={sequential ? `${path}##########` : path} />
    </code>
  )
}

/** The first choice is the default, so that a node below a protected parent is not open by accident. */
export function aclChoices(parentAcl: AclEntry[] | undefined): Map<string, AclEntry[]> {
  const all = [...permissions]
  const choices = new Map<string, AclEntry[]>()
  if (parentAcl !== undefined && !parentAcl.some(isMasked))
    choices.set('Same as the parent', parentAcl)
  if (authorization.peek() !== undefined)
    choices.set('Only me', [{ scheme: 'auth', id: '', permissions: all }])
  return choices.set('Anyone', [{ scheme: 'world', id: 'anyone', permissions: all }])
}

interface ChoiceProps {
  readonly label: string
  readonly options: readonly string[]
  readonly value: string
  readonly onChange: (value: string) => void
}

function Choice({ label, options, value, onChange }: ChoiceProps) {
  return (
    <Field label={label}>
      <select value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        {options.map((option) => (
          <option key={option}>{option}</option>
        ))}
      </select>
    </Field>
  )
}
