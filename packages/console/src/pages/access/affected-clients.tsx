/** The live clients that a change affects, or that lack a grant. */
import type { AccessChange, AffectedClient } from '@quorate/admin/v1/contract/access'
import { Notice } from '../../components/states.tsx'
import type { Column } from '../../components/table.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatCount, formatPlural } from '../../format/format.ts'
import { ListCard } from './list-card.tsx'

const effects: Readonly<Record<AffectedClient['effect'], string>> = {
  disconnected: 'Cannot log in',
  expiring: 'Needs the new password',
  relogin: 'Must log in again',
  denied: 'Loses access',
}
const columns: readonly Column<AffectedClient>[] = [
  { title: 'Subject', cell: ({ subject }) => <UserText text={subject} /> },
  { title: 'Address', cell: ({ address }) => address },
  { title: 'Effect', cell: ({ effect }) => effects[effect] },
  { title: 'Ephemerals', isNumeric: true, cell: (it) => formatCount(it.ephemeralCount) },
  { title: 'Watches', isNumeric: true, cell: (it) => formatCount(it.watchCount) },
  { title: 'Paths', cell: ({ paths }) => paths.length > 0 && <UserText text={paths.join(', ')} /> },
]
const textOf = (it: AffectedClient): string =>
  [it.sessionId, it.subject, it.address, ...it.paths].join(' ')

export function Clients(props: {
  readonly title: string
  readonly rows: readonly AffectedClient[]
}) {
  return <ListCard {...props} columns={columns} textOf={textOf} />
}

export function Warnings({ texts }: { readonly texts: readonly string[] }) {
  return texts.map((text) => (
    <Notice key={text} tone="warning">
      <UserText text={text} />
    </Notice>
  ))
}

export function Effect({ warnings, impact, undo = [] }: AccessChange) {
  const { clients = [], clientCount = 0, gaps = [] } = impact ?? {}
  return (
    <>
      <Warnings texts={[...warnings, ...gaps]} />
      {clientCount > 0 && (
        <Clients title={formatPlural(clientCount, 'affected client')} rows={clients} />
      )}
      {undo.length > 0 && <p>To undo the change:</p>}
      {undo.map((it) => (
        <code key={it}>
          <UserText text={it} />
        </code>
      ))}
    </>
  )
}
