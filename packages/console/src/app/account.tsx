/** The user's name in the top bar, and the sign-in dialog. */
import { useState } from 'preact/hooks'
import { authorization, userOf } from '../api/credentials.ts'
import { identity, isReadOnly, isSignInOpen, openSignIn, signIn, signOut } from '../api/identity.ts'
import { Badge } from '../components/badge.tsx'
import { Button } from '../components/button.tsx'
import { Dialog } from '../components/dialog.tsx'
import { Field } from '../components/field.tsx'
import { Icon } from '../components/icon.tsx'
import { Notice } from '../components/states.tsx'

export function Account() {
  const credentials = authorization.value
  return (
    <>
      {isReadOnly.value && <Badge tone="info">Read-only</Badge>}
      {identity.value?.isAdministrator && <Badge tone="accent">Administrator</Badge>}
      {credentials !== undefined && identity.value?.isAdministrator === false && (
        <Badge>Not an administrator</Badge>
      )}
      {credentials !== undefined && (
        <span class="account-name">
          <Icon name="user" />
          <bdi>{userOf(credentials)}</bdi>
        </span>
      )}
      <Button onClick={credentials === undefined ? openSignIn : signOut}>
        {credentials === undefined ? 'Sign in' : 'Sign out'}
      </Button>
      {isSignInOpen.value && <SignInDialog />}
    </>
  )
}

function close(): void {
  isSignInOpen.value = false
}

function SignInDialog() {
  const [error, setError] = useState<Error>()
  const [isBusy, setBusy] = useState(false)
  const submit = (form: HTMLFormElement): void => {
    if (isBusy) return
    const fields = new FormData(form)
    setBusy(true)
    signIn(fields.get('user') as string, fields.get('password') as string, fields.has('keep')).then(
      close,
      (failure: Error) => {
        setError(failure)
        setBusy(false)
      },
    )
  }
  return (
    <Dialog title="Sign in" onClose={close}>
      <form
        class="stack"
        onSubmit={(event) => {
          event.preventDefault()
          submit(event.currentTarget)
        }}
      >
        <p class="muted">
          Sign in as the administrator or as a user. Any other name is accepted as a ZooKeeper
          digest identity, whose password only ACLs check.
        </p>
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
          <Button onClick={close}>Cancel</Button>
          <Button variant="primary" type="submit">
            {isBusy ? 'Signing in…' : 'Sign in'}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}
