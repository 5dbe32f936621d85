/** Paths, names and values. They are always text, and their invisible characters are shown by name. */
import './user-text.css'
import { characterName } from '@quorate/admin/v1/client/stray-characters'
import { href } from '../app/router.ts'
import { splitHidden } from '../format/visible-text.ts'

export interface UserTextProps {
  readonly text: string
  readonly isMultiline?: boolean
  /** Lines then break after a slash where possible. */
  readonly isPath?: boolean
}

export function UserText({ text, isMultiline = false, isPath = false }: UserTextProps) {
  const plain = (part: string) =>
    isPath ? part.split(/(?<=.\/)/).map((name, index) => [index > 0 && <wbr />, name]) : part
  return (
    <span class="user-text" dir="ltr">
      {splitHidden(text, isMultiline).map((part, index) =>
        index % 2 === 0 ? plain(part) : <span class="user-text-hidden">{characterName(part)}</span>,
      )}
    </span>
  )
}

export function PathLink({ path, text = path }: { readonly path: string; readonly text?: string }) {
  return (
    <a class="mono" href={href('tree', { path })}>
      <UserText text={text} isPath />
    </a>
  )
}

export function SessionLink({ id }: { readonly id: string }) {
  return (
    <a class="mono nowrap" href={href('sessions', { id })}>
      {id}
    </a>
  )
}
