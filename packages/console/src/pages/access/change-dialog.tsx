/** The form of one change to the access rules, and the server's answer to it. */
import type { AccessChange } from '@quorate/admin/contract'
import type { ComponentChildren } from 'preact'
import { request, type RequestOptions } from '../../api/request.ts'
import { Button } from '../../components/button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Field } from '../../components/field.tsx'
import { Notice } from '../../components/states.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { UserText } from '../../components/user-text.tsx'

export interface Change {
  readonly title: string
  readonly action: string
  readonly isDangerous?: boolean
  /** Text, and inputs with names. */
  readonly content: ComponentChildren
  readonly route: 'mode' | 'users' | 'grants' | 'revocations'
  /** @param field the value of an input, which is empty for an unchecked box */
  readonly request: (field: (name: string) => string) => RequestOptions
}

/** Opens the dialog. */
export type Propose = (change: Change) => void

export interface ChangeDialogProps {
  readonly change: Change
  readonly reload: () => void
  readonly onChanged: (result: AccessChange) => void
  readonly onClose: () => void
}

export function ChangeDialog({ change, reload, onChanged, onClose }: ChangeDialogProps) {
  const write = useWrite(reload)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    const options = change.request((name) => (fields.get(name) as string | null) ?? '')
    write.run(() => request<AccessChange>(`v1/access/${change.route}`, options).then(onChanged))
  }
  const variant = change.isDangerous === true ? 'danger' : 'primary'
  return (
    <Dialog title={change.title} onClose={onClose}>
      <form class="stack" autocomplete="off" autocapitalize="off" onSubmit={submit}>
        {change.content}
        <WriteError title="The change was not made" error={write.error} />
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" variant={variant} aria-busy={write.isBusy}>
            {change.action}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

export function ResultDialog(props: AccessChange & { readonly onClose: () => void }) {
  const { message, password, warnings, onClose } = props
  return (
    <Dialog title="The change was made" onClose={onClose}>
      <div class="stack">
        <UserText text={message} />
        {password !== undefined && (
          <Field label="Generated password" hint="Copy it now. It is never shown again.">
            <input
              class="mono"
              readOnly
              value={password}
              onFocus={(it) => it.currentTarget.select()}
            />
          </Field>
        )}
        {warnings.map((warning) => (
          <Notice key={warning} tone="warning">
            <UserText text={warning} />
          </Notice>
        ))}
        <div class="dialog-actions">
          <Button onClick={onClose}>Done</Button>
        </div>
      </div>
    </Dialog>
  )
}
