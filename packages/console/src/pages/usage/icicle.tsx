/** An icicle chart: each subtree is a box below its parent, as wide as its share. The boxes are links, so the keyboard reaches them. */
import type { SubtreeUsage } from '@quorate/admin/v1/contract/tree-usage'
import { useRef } from 'preact/hooks'
import { href } from '../../app/router.ts'
import { useWidth } from '../../components/use-width.ts'
import { UserText } from '../../components/user-text.tsx'
import { formatCount } from '../../format/format.ts'
import { nameOf, parentOf } from '../tree/paths.ts'
import type { Measure } from './measures.ts'

export interface IcicleProps {
  /** In pre-order. */
  readonly subtrees: readonly SubtreeUsage[]
  readonly measure: Measure
}

/** The levels below the top. */
export const depthMax = 3
/** Narrower subtrees share one box. */
const boxWidthMin = 36

export function Icicle({ subtrees, measure: { value: sort, label, format } }: IcicleProps) {
  const element = useRef<HTMLDivElement>(null)
  const width = useWidth(element)
  const top = subtrees[0]!
  const wide = subtrees.slice(1).filter((it) => (it[sort] / top[sort]) * width >= boxWidthMin)
  const branch = (usage: SubtreeUsage, share: number) => {
    const { path, depth, nodes, stale, childCount } = usage
    const children = wide.filter((it) => parentOf(it.path) === path)
    const rest = children.reduce((sum, it) => sum - it[sort], usage[sort])
    const hasRest =
      depth < depthMax && children.length < childCount && (rest / top[sort]) * width >= boxWidthMin
    const isStale = stale > nodes / 2
    return (
      <div key={path} style={{ width: `${100 * share}%` }}>
        <a
          class={`icicle-box tone-${isStale ? 'warning' : 'accent'}`}
          href={
            childCount === 0 || depth === 0 ? href('tree', { path }) : href('usage', { path, sort })
          }
          title={`${path}\n${label}: ${format(usage[sort])}`}
        >
          <UserText text={nameOf(path)} />
          <small>
            {format(usage[sort])}
            {isStale && ', mostly stale'}
          </small>
        </a>
        <div class="icicle-level">
          {children.map((child) => branch(child, child[sort] / usage[sort]))}
          {hasRest && (
            <div style={{ width: `${(100 * rest) / usage[sort]}%` }}>
              <div class="icicle-box tone-neutral">
                <span>{formatCount(childCount - children.length)}</span>
                <small>
                  {children.length > 0 ? 'other' : 'small'}{' '}
                  {childCount - children.length === 1 ? 'child' : 'children'}
                </small>
              </div>
            </div>
          )}
        </div>
      </div>
    )
  }
  return (
    <div class="stack">
      <div ref={element} role="group" aria-label={`${label} by subtree`}>
        {branch(top, 1)}
      </div>
      <p class="muted">
        A stale node is persistent, has no children and has not changed for 7 days. Many of them can
        mean a leak.
      </p>
    </div>
  )
}
