/** Describes the clients that a change of the access rules affects. Every line is escaped. */
import type { AccessChange, AccessImpact, AffectedClient } from '@quorate/admin/v1/contract/access'
import { counted } from '@quorate/protocol/platform/message-parts'
import { printableText } from '@quorate/log/tools/printable-text'
import { alignedLines } from '../status/columns.ts'

const rowsMax = 30
const textByEffect: Readonly<Record<AffectedClient['effect'], string>> = {
  disconnected: 'cannot log in',
  expiring: 'needs the new password',
  relogin: 'must log in again',
  denied: 'loses access',
}

/** @param lead what precedes the number of clients */
export function clientLines(lead: string, { clients, clientCount }: AccessImpact): string[] {
  if (clientCount === 0) return []
  const head = [
    'SESSION',
    'ADDRESS',
    'SERVER',
    'SUBJECT',
    'EFFECT',
    'EPHEMERALS',
    'WATCHES',
    'PATHS',
  ]
  const rows = clients.slice(0, rowsMax).map((it) => {
    const who = [it.sessionId, it.address, it.serverId, it.subject]
    return [
      ...who,
      textByEffect[it.effect],
      it.ephemeralCount,
      it.watchCount,
      it.paths.join(' ') || null,
    ]
  })
  const rest =
    clientCount > rowsMax ? [`${clientCount - rowsMax} more are not shown. Use --json.`] : []
  return [`${lead} ${counted(clientCount, 'client')}:`, ...alignedLines([head, ...rows]), ...rest]
}

export function changeLines({ impact, undo = [] }: AccessChange): string[] {
  if (impact === undefined) return []
  const commands = undo.map((it) => `  ${it}`)
  const wayBack = commands.length > 0 ? ['To undo the change:', ...commands] : []
  if (impact.clients.some(({ effect }) => effect === 'disconnected'))
    wayBack.push('Then restart these clients, because most stop after a failed login.')
  return [
    ...clientLines('This affects', impact),
    ...[...impact.gaps, ...wayBack].map(printableText),
  ]
}
