/** A table of up to thousands of rows, with a filter and pages. Its controls appear only if the user may make changes. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { mayAdminister } from '../../api/identity.ts'
import { Card } from '../../components/card.tsx'
import { pageButtons } from '../../components/page-buttons.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount } from '../../format/format.ts'

export interface ListCardProps<Row> {
  readonly title: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  /** Identifies the row. The filter searches it. */
  readonly textOf: (row: Row) => string
  readonly add?: ComponentChildren
  readonly actions?: (row: Row) => ComponentChildren
}

const pageSize = 15

export function ListCard<Row>({ title, columns, rows, textOf, add, actions }: ListCardProps<Row>) {
  const [{ filter, pages }, setView] = useState({ filter: '', pages: [] as readonly string[] })
  const words = filter.toLowerCase().split(' ')
  const found = rows.filter((row) => words.every((it) => textOf(row).toLowerCase().includes(it)))
  // The list may have become shorter.
  const passed = pages.slice(0, Math.max(0, Math.ceil(found.length / pageSize) - 1))
  const start = passed.length * pageSize
  const end = Math.min(found.length, start + pageSize)
  const next = end < found.length ? String(end) : undefined
  const paging = pageButtons(passed, next, (it) => setView({ filter, pages: it }))
  const label = `Filter the ${title.toLowerCase()}`
  const onInput = ({ target }: Event): void =>
    setView({ filter: (target as HTMLInputElement).value, pages: [] })
  const controls = [
    (rows.length > pageSize || filter !== '') && (
      // It belongs to no form, so that Enter does not confirm a dialog around the list.
      <input form="" type="search" aria-label={label} placeholder="Filter" onInput={onInput} />
    ),
    mayAdminister.value && add,
  ]
  const last = actions && { title: 'Actions', isNumeric: true, isWide: true, cell: actions }
  const shown = last && mayAdminister.value ? [...columns, last] : columns
  return (
    <Card title={title} actions={controls} isFlush={end > 0}>
      {end === 0 ? (
        <p class="muted">{rows.length > 0 ? 'Nothing matches.' : `No ${title.toLowerCase()}.`}</p>
      ) : (
        <Table label={title} columns={shown} rows={found.slice(start, end)} rowKey={textOf} />
      )}
      {paging && (
        <div class="card-body row">
          {paging}
          <span class="muted" role="status">
            {formatCount(start + 1)}–{formatCount(end)} of {formatCount(found.length)}
          </span>
        </div>
      )}
    </Card>
  )
}
