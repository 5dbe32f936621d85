/** The users, grants and revocations, and the report with its proposed grants. */
import type {
  Access,
  AccessGrant,
  AccessRefusal,
  AccessReport,
  AccessUser,
  GrantKey,
  GrantProposal,
} from '@quorate/admin/v1/contract/access'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import type { IconName } from '../../components/icon.tsx'
import { Notice } from '../../components/states.tsx'
import type { Column } from '../../components/table.tsx'
import { PathLink, UserText } from '../../components/user-text.tsx'
import { formatCount, formatDateTime, formatPlural, formatServers } from '../../format/format.ts'
import { Clients, Warnings } from './affected-clients.tsx'
import type { Change, Propose } from './change-dialog.tsx'
import * as changes from './changes.tsx'
import { ListCard } from './list-card.tsx'

const needs = { probe: 'Check existence', parent: 'Create as parent', read: 'Read', write: 'Write' }
const timeOf = (text: string): string => formatDateTime(Date.parse(text))
const grantText = ({ subject, path, allow }: AccessGrant): string => `${subject} ${path} ${allow}`

const userColumns: readonly Column<AccessUser>[] = [
  { title: 'Name', cell: ({ name }) => <UserText text={name} /> },
  { title: 'Roles', cell: ({ roles }) => roles.length > 0 && <UserText text={roles.join(', ')} /> },
  { title: 'State', cell: stateOf },
]
const keyColumns: readonly Column<GrantKey>[] = [
  { title: 'Subject', cell: ({ subject }) => <UserText text={subject} /> },
  { title: 'Path', cell: ({ path }) => <PathLink path={path} /> },
]
const grantColumns: readonly Column<AccessGrant>[] = [
  ...keyColumns,
  { title: 'Allows', cell: ({ allow }) => needs[allow] },
]
const proposalColumns: readonly Column<GrantProposal>[] = [
  ...grantColumns,
  { title: 'Warning', cell: ({ warning }) => warning && <UserText text={warning} /> },
]
const refusalColumns: readonly Column<AccessRefusal>[] = [
  ...keyColumns,
  { title: 'Request', cell: ({ need }) => needs[need] },
  { title: 'Count', isNumeric: true, cell: ({ count }) => formatCount(count) },
  {
    title: 'Last',
    isNumeric: true,
    cell: ({ lastAt, holds }) => (holds ? `Now (${holds})` : timeOf(lastAt)),
  },
]

function stateOf({ isRevoked, oldPasswordUntil: until }: AccessUser) {
  if (isRevoked) return <Badge tone="danger">Revoked</Badge>
  return until === null ? <Badge tone="good">Active</Badge> : `Old password until ${timeOf(until)}`
}

export function Rules({ propose, ...access }: Access & { readonly propose: Propose }) {
  const add = (change: Change) => (
    <Button icon="plus" onClick={() => propose(change)}>
      {change.title}
    </Button>
  )
  const action = (icon: IconName, change: Change) => (
    <Button variant="quiet" icon={icon} label={change.action} onClick={() => propose(change)} />
  )
  return (
    <>
      <ListCard
        title="Users"
        columns={userColumns}
        rows={access.users}
        textOf={({ name, roles }) => [name, ...roles].join(' ')}
        add={add(changes.addUser())}
        actions={(user) => [
          action('key', changes.rotate(user)),
          action('edit', changes.setRoles(user)),
          action('trash', changes.removeUser(user)),
        ]}
      />
      <ListCard
        title="Grants"
        columns={grantColumns}
        rows={access.grants}
        textOf={grantText}
        add={add(changes.addGrant())}
        actions={(grant) => [
          action('edit', changes.changeGrant(grant)),
          action('trash', changes.removeGrant(grant)),
        ]}
      />
      <ListCard
        title="Revocations"
        columns={[{ title: 'Subject', cell: (subject) => <UserText text={subject} /> }]}
        rows={access.revocations}
        textOf={String}
        add={add(changes.revoke())}
        actions={(it) => <Button onClick={() => propose(changes.restore(it))}>Restore</Button>}
      />
    </>
  )
}

export function Report({
  propose,
  reload,
  ...report
}: AccessReport & { readonly propose: Propose; readonly reload: () => void }) {
  const { mode, refusals, proposals, omittedCount, unaskedServerIds, coverage, impact } = report
  const gaps = [
    unaskedServerIds.length > 0 && `${formatServers(unaskedServerIds)} did not answer. `,
    omittedCount > 0 && `${formatPlural(omittedCount, 'refusal')} did not fit.`,
  ]
  const accept = (it: GrantProposal) => {
    const change = it.missingUser ? changes.addUser(it.missingUser) : changes.addGrant(it)
    return <Button onClick={() => propose(change)}>{change.action}</Button>
  }
  return (
    <>
      {gaps.some(Boolean) && <Notice tone="warning">The report is incomplete. {gaps}</Notice>}
      <Warnings texts={impact?.gaps ?? []} />
      <p class="muted">
        The report covers what sessions hold now, and the requests to{' '}
        {coverage
          ?.flatMap(({ serverId, since }) =>
            since ? `server ${serverId} since ${timeOf(since)}` : [],
          )
          .join('; ')}
        . <Button onClick={reload}>Refresh</Button>
      </p>
      <Clients title="Clients without a grant" rows={impact?.clients ?? []} />
      <ListCard
        title="Proposed grants"
        columns={proposals.some(({ warning }) => warning) ? proposalColumns : grantColumns}
        rows={proposals}
        textOf={grantText}
        actions={accept}
      />
      <ListCard
        title={mode === 'enforce' ? 'Refused requests' : 'Requests without a grant'}
        columns={refusalColumns}
        rows={refusals}
        textOf={({ subject, path, need }) => `${subject} ${path} ${needs[need]}`}
      />
    </>
  )
}
