/** The previous path of these functions, which scripts/test/comparison-table.test.ts imports. */
import { renderStandalone } from './apache/apache-report.ts'
import { Medians } from './runner/medians.ts'
import type { ResultLine } from './runner/results.ts'

export { median } from './runner/medians.ts'

export function renderComparison(lines: readonly ResultLine[]): string {
  return renderStandalone(new Medians(lines))
}
