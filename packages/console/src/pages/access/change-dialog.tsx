/** The form of one change to the access rules, and the server's answer to it. */
import {
  type AccessRequest,
  asDryRun,
  needsConfirmation,
} from '@quorate/admin/v1/client/access-change'
import type { AccessChange } from '@quorate/admin/v1/contract/access'
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { request } from '../../api/request.ts'
import { Button } from '../../components/button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Field } from '../../components/field.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { UserText } from '../../components/user-text.tsx'
import { Effect } from './affected-clients.tsx'

export interface Change {
  readonly title: string
  readonly action: string
  readonly isDangerous?: boolean
  /** Text, and inputs with names. */
  readonly content: ComponentChildren
  /** @param field the value of an input, which is empty for an unchecked box */
  readonly request: (field: (name: string) => string) => AccessRequest | Promise<AccessRequest>
}

/** Opens the dialog. */
export type Propose = (change: Change) => void

export interface ChangeDialogProps {
  readonly change: Change
  readonly reload: () => void
  readonly onChanged: (result: AccessChange) => void
  readonly onClose: () => void
}

/** If the change may cut clients off, the first submission only lists them. */
export function ChangeDialog({ change, reload, onChanged, onClose }: ChangeDialogProps) {
  const write = useWrite(reload)
  const form = useRef<HTMLFormElement>(null)
  const [preview, setPreview] = useState<{
    readonly input: string
    readonly answer: AccessChange
  }>()
  const send = async (wanted: AccessRequest): Promise<void> => {
    const input = JSON.stringify(wanted)
    if (input !== preview?.input) {
      const answer = await request(wanted.route, asDryRun(wanted))
      if (needsConfirmation(answer.impact!)) return setPreview({ input, answer })
      // The form may have been cancelled during the dry run.
      if (form.current === null) return
    }
    onChanged(await request(wanted.route, wanted))
  }
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    const field = (name: string): string => (fields.get(name) as string | null) ?? ''
    write.run(async () => send(await change.request(field)))
  }
  const variant = change.isDangerous === true || preview ? 'danger' : 'primary'
  return (
    <Dialog title={change.title} onClose={onClose}>
      <form ref={form} class="stack" autocomplete="off" autocapitalize="off" onSubmit={submit}>
        {change.content}
        {preview && <Effect {...preview.answer} />}
        <WriteError title="The change was not made" error={write.error} />
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" variant={variant} aria-busy={write.isBusy}>
            {preview ? `${change.action} anyway` : change.action}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

export function ResultDialog(props: AccessChange & { readonly onClose: () => void }) {
  const { message, password, onClose } = props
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
        <Effect {...props} />
        <div class="dialog-actions">
          <Button onClick={onClose}>Done</Button>
        </div>
      </div>
    </Dialog>
  )
}
