import { printableText } from '@quorate/log/tools/printable-text'

export type Cell = string | number | null | undefined

/** Lines with aligned columns. An unknown value is a dash, and control characters are escaped. */
export function alignedLines(rows: readonly (readonly Cell[])[]): readonly string[] {
  const texts = rows.map((row) => row.map((cell) => printableText(String(cell ?? '-'))))
  const widths = texts[0]!.map((_, column) => Math.max(...texts.map((row) => row[column]!.length)))
  return texts.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column]!))
      .join('  ')
      .trimEnd(),
  )
}
