import type { MemberRole } from '@quorate/admin/v1/contract/ensemble'
import { roleLooks } from '../format/roles.ts'
import { Badge } from './badge.tsx'
import { Icon } from './icon.tsx'

export function RoleBadge({ role }: { readonly role: MemberRole }) {
  const { label, tone, icon } = roleLooks[role]
  return (
    <Badge tone={tone}>
      <Icon name={icon} />
      {label}
    </Badge>
  )
}
