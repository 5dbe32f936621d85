/** The parts of the preview of an undo, an export or an import. */
import type { NodeList } from '@quorate/admin/v1/contract/undo'
import { formatCount } from '../format/format.ts'
import { Notice } from './states.tsx'
import { UserText } from './user-text.tsx'

export function PreviewedNodes({ title, count, first }: NodeList & { readonly title: string }) {
  if (count === 0) return null
  return (
    <details open={count <= 5}>
      <summary>
        {title}: {formatCount(count)}
      </summary>
      <ul>
        {first.map(({ path, note }) => (
          <li key={path}>
            <UserText text={note === undefined ? path : `${path} (${note})`} isPath />
          </li>
        ))}
        {count > first.length && <li>and {formatCount(count - first.length)} more</li>}
      </ul>
    </details>
  )
}

export function Warnings({ texts }: { readonly texts: readonly string[] }) {
  return (
    <>
      {texts.map((text) => (
        <Notice key={text} tone="warning">
          <UserText text={text} />
        </Notice>
      ))}
    </>
  )
}
