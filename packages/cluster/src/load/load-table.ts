/** The stored load reports of all members: one JSON znode with a `format` field. */
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import type { LoadReport } from './load-report.ts'
import { count } from '../json-schemas.ts'

export type LoadTable = ReadonlyMap<number, LoadReport>

export const loadPath = '/zookeeper/cluster/load'
const loadFormat = 1
const tableSchema = v.object({ format: v.literal(loadFormat), reports: v.array(v.unknown()) })
const reportSchema = v.object({
  id: count,
  readUtilization: v.pipe(v.number(), v.minValue(0), v.maxValue(1)),
  connections: count,
  acceptsClients: v.boolean(),
})

export function formatLoadTable(table: LoadTable): string {
  const reports = [...table].map(([id, report]) => ({ id, ...report }))
  return JSON.stringify({ format: loadFormat, reports })
}

/** Whatever is unreadable is left out: each member replaces its missing report at the next sample. */
export function parseLoadTable(text: string): LoadTable {
  const value = parseJson(text)
  const reports = v.is(tableSchema, value) ? value.reports : []
  const table = new Map<number, LoadReport>()
  for (const report of reports) {
    if (!v.is(reportSchema, report)) continue
    const { id, readUtilization, connections, acceptsClients } = report
    table.set(id, { readUtilization, connections, acceptsClients })
  }
  return table
}
