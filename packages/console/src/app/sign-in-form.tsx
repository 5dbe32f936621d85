/** The form of the sign-in dialog, and of the page that replaces all others while the server requires a login. */
import { trimStrays } from '@quorate/admin/v1/client/stray-characters'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { signIn } from '../api/identity.ts'
import { Button } from '../components/button.tsx'
import { Card } from '../components/card.tsx'
import { Field } from '../components/field.tsx'
import { Page } from '../components/page.tsx'
import { Notice } from '../components/states.tsx'

export function SignInPage({ reason }: { readonly reason: string }) {
  return (
    <div class="sign-in-page">
      <Page title="Sign in to continue">
        <Card>
          <SignInForm>{reason}</SignInForm>
        </Card>
      </Page>
    </div>
  )
}

export interface SignInFormProps {
  /** Says who may sign in. */
  readonly children: ComponentChildren
  /** Called after a sign-in, and by the Cancel button. Without it, there is no such button. */
  readonly onClose?: () => void
}

export function SignInForm({ children, onClose }: SignInFormProps) {
  const [error, setError] = useState<Error>()
  const [isBusy, setBusy] = useState(false)
  const submit = (form: HTMLFormElement): void => {
    if (isBusy) return
    const fields = new FormData(form)
    setBusy(true)
    const user = trimStrays(fields.get('user') as string)
    signIn(user, fields.get('password') as string, fields.has('keep')).then(
      onClose,
      (failure: Error) => {
        setError(failure)
        setBusy(false)
      },
    )
  }
  return (
    <form
      class="stack"
      onSubmit={(event) => {
        event.preventDefault()
        submit(event.currentTarget)
      }}
    >
      <p class="muted">{children}</p>
      {!isSecureContext && (
        <Notice tone="warning">
          This connection is not encrypted, so the password is exposed.
        </Notice>
      )}
      <Field label="User name">
        <input
          name="user"
          autocomplete="username"
          autocapitalize="off"
          required
          pattern="[^:]+"
          title="A user name has no colon."
        />
      </Field>
      <Field label="Password">
        <input name="password" type="password" autocomplete="current-password" />
      </Field>
      <label class="row">
        <input name="keep" type="checkbox" />
        Stay signed in until this tab is closed
      </label>
      {error && <Notice tone="danger">{error.message}</Notice>}
      <div class="dialog-actions">
        {onClose && <Button onClick={onClose}>Cancel</Button>}
        <Button variant="primary" type="submit">
          {isBusy ? 'Signing in…' : 'Sign in'}
        </Button>
      </div>
    </form>
  )
}
