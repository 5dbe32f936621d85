/** A row of headline numbers. */
import './figures.css'
import type { ComponentChildren } from 'preact'
import { formatCount, unknownValue } from '../format/format.ts'
import type { Tone } from './badge.tsx'

export function FigureRow({ children }: { readonly children: ComponentChildren }) {
  return <dl class="figures">{children}</dl>
}

export interface FigureProps {
  readonly label: string
  readonly value: number | null
  /** Default: a whole number. */
  readonly format?: (value: number) => string
  readonly detail: string
  readonly tone?: Tone | undefined
}

export function Figure({ label, value, format = formatCount, detail, tone }: FigureProps) {
  return (
    <div class={tone === undefined ? 'card' : `card tone-${tone}`}>
      <dt>{label}</dt>
      <dd class="figure-value">{value === null ? unknownValue : format(value)}</dd>
      <dd class="muted">{detail}</dd>
    </div>
  )
}
