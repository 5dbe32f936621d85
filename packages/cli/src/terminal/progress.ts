/**
 * A progress line on standard error for long operations. It is drawn from `update`, not from a timer, so it also works in a loop that
 * blocks the event loop. Nothing is written unless standard error is a terminal.
 */
import { stripVTControlCharacters } from 'node:util'
import { sizeText } from '../traffic/amounts.ts'
import { noProgress, type Progress, type ProgressState } from '@quorate/data-tools/reporting'

export interface ProgressTerminal {
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
  write(text: string): unknown
}

export interface ProgressOptions {
  readonly terminal?: ProgressTerminal
  readonly nowMs?: () => number
}

/** An operation that ends sooner shows no line at all. */
const firstDrawAfterMs = 250
const redrawAfterMs = 100
const eraseLine = '\r\u001B[K'

/** @param label what is being done, such as `Verifying snapshot.1f`; control characters are removed */
export function startProgress(label: string, options: ProgressOptions = {}): Progress {
  const { terminal = process.stderr, nowMs = () => performance.now() } = options
  if (terminal.isTTY !== true) return noProgress()
  if (terminal === process.stderr && process.env['TERM'] === 'dumb') return noProgress()
  const title = stripVTControlCharacters(label).replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '?')
  const startedMs = nowMs()
  let nextDrawMs = startedMs + firstDrawAfterMs
  let isVisible = false
  const clear = (): void => {
    if (isVisible) terminal.write(eraseLine)
    isVisible = false
  }
  return {
    update(state) {
      const timeMs = nowMs()
      if (timeMs < nextDrawMs) return
      nextDrawMs = timeMs + redrawAfterMs
      const figures = `${amountText(state)}, ${Math.floor((timeMs - startedMs) / 1_000)} s`
      // With wrapping off (DECAWM), a line of wide characters cannot spill into a row that is never erased.
      terminal.write(`${eraseLine}\u001B[?7l${fit(title, figures, terminal.columns)}\u001B[?7h`)
      isVisible = true
    },
    clear,
    end() {
      clear()
      nextDrawMs = Number.POSITIVE_INFINITY
    },
  }
}

/** Shortens the title rather than the figures. A terminal of unknown size reports 0 columns. */
function fit(title: string, figures: string, columns = 0): string {
  const width = (columns > 0 ? columns : 80) - 1
  const titleWidth = width - figures.length - 2
  if (title.length <= titleWidth) return `${title}: ${figures}`
  return titleWidth > 3
    ? `${title.slice(0, titleWidth - 3)}...: ${figures}`
    : figures.slice(0, width)
}

function amountText({ done, total, unit }: ProgressState): string {
  const format = unit === 'bytes' ? sizeText : countText
  const suffix = unit === undefined || unit === 'bytes' ? '' : ` ${unit}`
  if (total === undefined || total <= 0) return `${format(done)}${suffix}`
  const percent = Math.min(100, Math.floor((100 * done) / total))
  return `${format(done)} of ${format(total)}${suffix} (${percent}%)`
}

function countText(count: number): string {
  return String(Math.floor(count)).replaceAll(/\B(?=(\d{3})+$)/g, ',')
}
