/** The changes that the page offers, each with its form and its request. */
import { trimStrays } from '@quorate/admin/v1/client/stray-characters'
import type {
  AccessGrant,
  AccessMode,
  AccessUser,
  GrantKey,
  GrantProposal,
} from '@quorate/admin/v1/contract/access'
import { meantName, meantPath } from '../../api/pasted-text.ts'
import { Field } from '../../components/field.tsx'
import { Notice } from '../../components/states.tsx'
import { UserText } from '../../components/user-text.tsx'
import { visibleText } from '../../format/visible-text.ts'
import { Warnings } from './affected-clients.tsx'
import type { Change } from './change-dialog.tsx'

export const modeEffects: Readonly<Record<AccessMode, string>> = {
  off: 'Grants are ignored, and only ACLs protect nodes. Passwords and revocations still apply.',
  report: 'Requests without a grant succeed, and appear in the report.',
  enforce: 'Requests without a grant fail with NoAuth. Administrators need no grant.',
}

const subjects = 'A user’s name, role:NAME, x509:SUBJECT, sasl:PRINCIPAL, ip:RANGE or everyone'
const keepOldHours = { No: 0, 'For an hour': 1, 'For a day': 24, 'For a week': 168 }

const textField = (name: string, hint: string, value = '', isRequired = true) => (
  <Field label={name} hint={hint}>
    <input name={name} class="mono" spellcheck={false} defaultValue={value} required={isRequired} />
  </Field>
)
const choiceField = (name: string, choices: readonly string[]) => (
  <Field label={name}>
    <select name={name}>
      {choices.map((it) => (
        <option key={it}>{it}</option>
      ))}
    </select>
  </Field>
)
const passwordField = (isInUse = false) => (
  <Field
    label="Password"
    hint={isInUse ? 'The one that its clients use now' : 'Leave it empty to generate one.'}
  >
    <input name="Password" type="password" autocomplete="new-password" required={isInUse} />
  </Field>
)
const endSessionsField = () => (
  <label>
    <input name="end" type="checkbox" /> Also end its sessions, which releases their locks
  </label>
)
const rolesField = (roles: readonly string[] = []) =>
  textField('Roles', 'Optional, and separated by spaces', roles.join(' '), false)
const rolesIn = (text: string): string[] =>
  [...new Set(text.split(/[\s,]/).map(trimStrays))].filter(Boolean)

export const setMode = (mode: AccessMode, warnings: readonly string[]): Change => ({
  title: `Switch the mode to “${mode}”?`,
  action: 'Switch the mode',
  isDangerous: warnings.length > 0,
  content: [<p>{modeEffects[mode]}</p>, <Warnings texts={warnings} />],
  request: () => ({ route: 'PUT /v1/access/mode', body: { mode } }),
})

/** @param name one that clients use already, so a generated password would lock them out */
export const addUser = (name?: string): Change => ({
  title: 'Add a user',
  action: 'Add the user',
  content: [
    textField('Name', 'Letters, digits and _ . @ -', name),
    passwordField(name !== undefined),
    rolesField(),
    <p class="muted">This also lifts any revocation of the name.</p>,
  ],
  request: (field) => {
    const password = field('Password') || undefined
    const roles = rolesIn(field('Roles'))
    return {
      route: 'POST /v1/access/users',
      body: { name: trimStrays(field('Name')), password, roles },
    }
  },
})

export const rotate = ({ name }: AccessUser): Change => ({
  title: `Rotate the password of ${name}`,
  action: 'Rotate the password',
  content: [
    passwordField(),
    choiceField('Keep the old one', Object.keys(keepOldHours)),
    <p class="muted">When the old password ends, the connections that use it are closed.</p>,
  ],
  request: (field) => {
    const hours = keepOldHours[field('Keep the old one') as keyof typeof keepOldHours]
    const rotation = { password: field('Password') || undefined, keepOldMs: hours * 3_600_000 }
    return { route: 'PATCH /v1/access/users', body: { name, rotation } }
  },
})

export const setRoles = ({ name, roles }: AccessUser): Change => ({
  title: `Change the roles of ${name}`,
  action: 'Set the roles',
  content: rolesField(roles),
  request: (field) => ({
    route: 'PATCH /v1/access/users',
    body: { name, roles: rolesIn(field('Roles')), replacesRoles: roles },
  }),
})

export const removeUser = ({ name }: AccessUser): Change => ({
  title: `Remove the user ${name}?`,
  action: 'Remove the user',
  isDangerous: true,
  content: [
    <p>This deletes its grants, revokes its name and closes its connections.</p>,
    endSessionsField(),
  ],
  request: (field) => ({
    route: 'DELETE /v1/access/users',
    query: { name, endSessions: field('end') !== '' },
  }),
})

export const addGrant = (proposal: Partial<GrantProposal> = {}): Change => ({
  title: 'Add a grant',
  action: 'Add the grant',
  ...grantForm(proposal, null),
})

export const changeGrant = (grant: AccessGrant): Change => ({
  title: 'Change this grant',
  action: 'Change the grant',
  ...grantForm(grant, grant),
})

const grantForm = (
  { subject, path, allow, warning, note }: Partial<GrantProposal>,
  replaces: AccessGrant | null,
): Pick<Change, 'content' | 'request'> => ({
  content: [
    textField('Subject', subjects, subject),
    textField('Path', 'The root of a subtree, such as /orders', path),
    choiceField('Allow', allow === 'write' ? ['write', 'read'] : ['read', 'write']),
    <p class="muted">Write includes read. A request also has to pass the node’s ACL.</p>,
    note && <p>{note}</p>,
    warning && <Notice tone="warning">{visibleText(warning)}</Notice>,
  ],
  request: async (field) => ({
    route: 'PUT /v1/access/grants',
    body: {
      subject: meantName(field('Subject'), subject),
      path: await meantPath(field('Path'), path),
      allow: field('Allow') as AccessGrant['allow'],
      replaces,
    },
  }),
})

export const removeGrant = ({ subject, path }: GrantKey): Change => ({
  title: 'Remove this grant?',
  action: 'Remove the grant',
  isDangerous: true,
  content: (
    <UserText
      text={`${visibleText(subject)} loses its grant on ${visibleText(path)}, also on open connections.`}
    />
  ),
  request: () => ({ route: 'DELETE /v1/access/grants', query: { subject, path } }),
})

export const revoke = (): Change => ({
  title: 'Revoke an identity',
  action: 'Revoke the identity',
  isDangerous: true,
  content: [
    <p>Its connections are closed, and it cannot log in, whatever the mode.</p>,
    textField('Subject', 'A user’s name, x509:SUBJECT or sasl:PRINCIPAL'),
    endSessionsField(),
  ],
  request: (field) => ({
    route: 'PUT /v1/access/revocations',
    body: { subject: trimStrays(field('Subject')), endSessions: field('end') !== '' },
  }),
})

export const restore = (subject: string): Change => ({
  title: 'Restore this identity?',
  action: 'Restore the identity',
  content: <UserText text={`${visibleText(subject)} can then log in again.`} />,
  request: () => ({ route: 'DELETE /v1/access/revocations', query: { subject } }),
})
