import type { Ensemble, EnsembleMember } from '@quorate/admin/v1/contract/ensemble'
import type { MemberLoad } from '@quorate/admin/v1/contract/series'
import { consoleLink } from '../../api/consoles.ts'
import { mayAdminister } from '../../api/identity.ts'
import { href } from '../../app/router.ts'
import { Badge } from '../../components/badge.tsx'
import { RoleBadge } from '../../components/role-badge.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, unknownValue } from '../../format/format.ts'
import { notReadyLabels, serverName } from '../../format/roles.ts'
import { TransferButton } from './maintenance.tsx'

export interface MemberTableProps {
  readonly state: Ensemble
  readonly loads: readonly MemberLoad[]
}

export function MemberTable({ state, loads }: MemberTableProps) {
  const rate = (
    title: string,
    field: 'readsPerSecond' | 'writesPerSecond',
  ): Column<EnsembleMember> => ({
    title,
    isNumeric: true,
    cell: ({ id }) => formatCount(loads.find((it) => it.id === id)?.load?.[field]),
  })
  const isStandalone = state.engine === 'standalone'
  const lag: Column<EnsembleMember> = {
    title: 'Lag',
    isNumeric: true,
    cell: (member) => formatCount(member.role === 'leader' ? null : member.lag),
  }
  const columns: Column<EnsembleMember>[] = [
    {
      title: 'Server',
      isWide: true,
      cell: (member) => <MemberName member={member} isStandalone={isStandalone} />,
    },
    {
      title: 'Role',
      isWide: true,
      cell: (member) => (
        <>
          <div class="row">
            <RoleBadge role={member.role} />
            {notReadyLabels.has(member.notReady) && (
              <Badge tone="warning">{notReadyLabels.get(member.notReady)}</Badge>
            )}
            {mayAdminister.value && <TransferButton member={member} />}
          </div>
          {(member.dataWarnings ?? []).concat(member.repairWarning ?? []).map((warning) => (
            <p key={warning} class="member-detail">
              {warning}
            </p>
          ))}
          {member.problem !== null && <p class="member-detail">{member.problem}</p>}
        </>
      ),
    },
    { title: 'Last zxid', cell: ({ zxid }) => <span class="mono">{zxid ?? unknownValue}</span> },
    ...(isStandalone ? [] : [lag]),
    { title: 'Connections', isNumeric: true, cell: ({ connections }) => formatCount(connections) },
    rate('Reads/s', 'readsPerSecond'),
    rate('Writes/s', 'writesPerSecond'),
  ]
  return <Table label="Servers" columns={columns} rows={state.members} rowKey={({ id }) => id} />
}

interface MemberNameProps {
  readonly member: EnsembleMember
  readonly isStandalone: boolean
}

function MemberName({ member, isStandalone }: MemberNameProps) {
  const name = <strong>{serverName(member.id, isStandalone)}</strong>
  const link = consoleLink(member.id)
  return (
    <div class="nowrap">
      {link === undefined ? (
        name
      ) : (
        <a href={link} title="Open the console of this server">
          {name}
        </a>
      )}
      {member.isSelf && !isStandalone && <span class="member-detail"> (this one)</span>}
      <p class="member-detail mono">
        <a href={href('servers', { id: member.id })} title="Show the details of this server">
          {member.address ?? member.clientAddress ?? 'Details'}
        </a>
      </p>
    </div>
  )
}
