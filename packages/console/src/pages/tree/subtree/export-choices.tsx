/** What an export or a copy leaves out, for a user who may not read everything. */
export interface ExportChoice {
  readonly acls: boolean
  readonly skipUnreadable: boolean
}

export const completeExport: ExportChoice = { acls: true, skipUnreadable: false }

const labels = [
  ['acls', 'Include the ACLs'],
  ['skipUnreadable', 'Leave out the nodes that I may not read'],
] as const

export interface ExportChoicesProps {
  readonly value: ExportChoice
  readonly isDisabled: boolean
  readonly onChange: (value: ExportChoice) => void
}

export function ExportChoices({ value, isDisabled, onChange }: ExportChoicesProps) {
  return (
    <>
      {labels.map(([name, label]) => (
        <label key={name} class="row">
          <input
            type="checkbox"
            checked={value[name]}
            disabled={isDisabled}
            onChange={(event) => onChange({ ...value, [name]: event.currentTarget.checked })}
          />
          {label}
        </label>
      ))}
    </>
  )
}
