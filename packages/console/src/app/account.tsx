/** The user's name in the top bar, the sign-in dialog, and the notice of an unwanted sign-out. */
import { authorization, userOf } from '../api/credentials.ts'
import {
  identity,
  isReadOnly,
  isSignInOpen,
  openSignIn,
  refusal,
  signOut,
  signOutReason,
} from '../api/identity.ts'
import { Badge } from '../components/badge.tsx'
import { Button } from '../components/button.tsx'
import { Dialog } from '../components/dialog.tsx'
import { Icon } from '../components/icon.tsx'
import { Notice } from '../components/states.tsx'
import { UserText } from '../components/user-text.tsx'
import { SignInForm } from './sign-in-form.tsx'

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

export function SignOutNotice() {
  if (signOutReason.value === undefined) return null
  return (
    <div class="sign-out-banner">
      <Notice tone="warning" title="You have been signed out">
        <div class="row">
          <UserText text={signOutReason.value} />
          {refusal.value === undefined && <Button onClick={openSignIn}>Sign in again</Button>}
          <Button onClick={() => (signOutReason.value = undefined)}>Dismiss</Button>
        </div>
      </Notice>
    </div>
  )
}

function close(): void {
  isSignInOpen.value = false
}

function SignInDialog() {
  return (
    <Dialog title="Sign in" onClose={close}>
      <SignInForm onClose={close}>
        {refusal.value ??
          'Sign in as the administrator or as a user. Any other name is accepted as a ZooKeeper digest identity, whose password only ACLs check.'}
      </SignInForm>
    </Dialog>
  )
}
