/** The stored load reports of all members: one JSON znode with a `format` field. */
import type { LoadReport } from './load-report.ts'
import { isCount, isFlag, oneOf, parseJson, shape } from '../json-shapes.ts'

export type LoadTable = ReadonlyMap<number, LoadReport>

export const loadPath = '/zookeeper/cluster/load'
const loadFormat = 1
const isTable = shape({ format: oneOf(loadFormat), reports: Array.isArray })
const isReport = shape({
  id: isCount,
  readUtilization: (value) => typeof value === 'number' && value >= 0 && value <= 1,
  connections: isCount,
  acceptsClients: isFlag,
})

export function formatLoadTable(table: LoadTable): string {
  const reports = [...table].map(([id, report]) => ({ id, ...report }))
  return JSON.stringify({ format: loadFormat, reports })
}

/** Whatever is unreadable is left out: each member replaces its missing report at the next sample. */
export function parseLoadTable(text: string): LoadTable {
  const value = parseJson(text)
  const reports = isTable(value) ? (value as { reports: unknown[] }).reports : []
  const table = new Map<number, LoadReport>()
  for (const report of reports.filter(isReport)) {
    const { id, readUtilization, connections, acceptsClients } = report as LoadReport & {
      id: number
    }
    table.set(id, { readUtilization, connections, acceptsClients })
  }
  return table
}
