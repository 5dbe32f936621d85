/** How a server's name, role, resources and certificates are shown. */
import type { EnsembleMember } from '@quorate/admin/v1/contract/ensemble'
import { ensemble } from '../../api/ensemble.ts'
import { Badge } from '../../components/badge.tsx'
import { RoleBadge } from '../../components/role-badge.tsx'
import { formatBytes, formatDate } from '../../format/format.ts'
import { serverName } from '../../format/roles.ts'

/** The servers warn from then on, and `quorate certificates` renews. */
const renewalMs = 30 * 86_400_000

export function memberOf(id: number): EnsembleMember | undefined {
  return ensemble.value.data?.members.find((it) => it.id === id)
}

export function nameOf(id: number): string {
  return serverName(id, ensemble.value.data?.engine === 'standalone')
}

export function MemberRoleBadge({ id }: { readonly id: number }) {
  return <RoleBadge role={memberOf(id)?.role ?? 'unknown'} />
}

export function Pressure({ state, bytes }: { readonly state: string; readonly bytes: number }) {
  return (
    <span class="nowrap">
      {state === 'low' && <Badge tone="warning">Low</Badge>}
      {state === 'full' && <Badge tone="danger">Full</Badge>} {formatBytes(bytes)}
    </span>
  )
}

export function Expiry({ atMs }: { readonly atMs: number }) {
  const leftMs = atMs - Date.now()
  return (
    <span class="nowrap">
      {leftMs <= 0 && <Badge tone="danger">Expired</Badge>}
      {leftMs > 0 && leftMs < renewalMs && <Badge tone="warning">Soon</Badge>} {formatDate(atMs)}
    </span>
  )
}
