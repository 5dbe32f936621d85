/** Finds the rows of a long list that are in view. */
import type { RefObject } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'

export const rowHeight = 28
/** Browsers limit the height of an element. A longer list moves by more than one pixel per pixel scrolled. */
const heightMax = 8_000_000
const spareRows = 8

export interface VirtualRows {
  readonly first: number
  readonly end: number
  readonly pageRows: number
  readonly height: number
  readonly topOf: (index: number) => number
  readonly scrollTo: (index: number) => void
  readonly measure: () => void
}

export function useVirtualRows(element: RefObject<HTMLElement>, count: number): VirtualRows {
  const [{ scrollTop, viewHeight }, setView] = useState({ scrollTop: 0, viewHeight: 0 })
  const measure = (): void => {
    const view = element.current
    if (view !== null) setView({ scrollTop: view.scrollTop, viewHeight: view.clientHeight })
  }
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure)
    // The observer also reports the first size. Measuring here would hold up the page's requests for a layout.
    observer.observe(element.current!)
    return () => observer.disconnect()
  }, [])

  const fullHeight = count * rowHeight
  const height = Math.min(fullHeight, heightMax)
  const scale = fullHeight > height ? (fullHeight - viewHeight) / (height - viewHeight) : 1
  const top = Math.min(scrollTop * scale, Math.max(0, fullHeight - viewHeight))
  const scrollTo = (index: number): void => {
    const view = element.current!
    const now = view.scrollTop * scale
    const highest = index * rowHeight
    const lowest = highest + rowHeight - view.clientHeight
    const isFar = Math.abs(now - highest) > 2 * view.clientHeight
    const wanted = isFar ? (highest + lowest) / 2 : Math.min(highest, Math.max(lowest, now))
    view.scrollTop = wanted / scale
    measure()
  }
  return {
    first: Math.max(0, Math.floor(top / rowHeight) - spareRows),
    end: Math.ceil((top + viewHeight) / rowHeight) + spareRows,
    pageRows: Math.max(1, Math.floor(viewHeight / rowHeight) - 1),
    height,
    topOf: (index) => Math.round(index * rowHeight - top + top / scale),
    scrollTo,
    measure,
  }
}
