import type { AclEntry, Permission } from '@quorate/admin/v1/contract/nodes'
import { Button } from '../../../components/button.tsx'
import { Field } from '../../../components/field.tsx'
import { entryProblem, permissions } from './acl-rules.ts'

const examples = new Map([
  ['world', 'anyone'],
  ['auth', 'The signed-in user'],
  ['digest', 'user:hash'],
  ['ip', '10.0.0.0/8'],
  ['sasl', 'alice'],
  ['x509', 'CN=alice'],
])

export interface AclEntryFieldsProps {
  readonly label: string
  readonly entry: AclEntry
  readonly onChange: (entry: AclEntry) => void
  readonly onRemove: (() => void) | undefined
}

export function AclEntryFields({ label, entry, onChange, onRemove }: AclEntryFieldsProps) {
  const { scheme, id } = entry
  const setScheme = (next: string): void =>
    onChange({ ...entry, scheme: next, id: next === 'world' ? 'anyone' : '' })
  const toggle = (toggled: Permission): void => {
    const isKept = (each: Permission): boolean =>
      entry.permissions.includes(each) !== (each === toggled)
    onChange({ ...entry, permissions: permissions.filter(isKept) })
  }
  return (
    <fieldset class="acl-entry" aria-label={label}>
      <Field label="Scheme">
        <select value={scheme} onChange={(event) => setScheme(event.currentTarget.value)}>
          {[...new Set([...examples.keys(), scheme])].map((each) => (
            <option key={each}>{each}</option>
          ))}
        </select>
      </Field>
      <Field label="ID" error={entryProblem(entry)}>
        <input
          class="mono"
          value={id}
          placeholder={examples.get(scheme)}
          disabled={scheme === 'world' || scheme === 'auth'}
          spellcheck={false}
          onInput={(event) => onChange({ ...entry, id: event.currentTarget.value })}
        />
      </Field>
      <div class="row acl-permissions">
        {permissions.map((each) => (
          <label key={each} class="tree-check">
            <input
              type="checkbox"
              checked={entry.permissions.includes(each)}
              onChange={() => toggle(each)}
            />
            {each}
          </label>
        ))}
        <Button
          variant="quiet"
          icon="trash"
          label="Remove entry"
          disabled={!onRemove}
          onClick={onRemove}
        />
      </div>
    </fieldset>
  )
}
