/** Searches names and values, or goes to a path. The address holds the search, so that it can be shared. */
import type { ApiError } from '@quorate/admin/v1/client/api-error'
import { useEffect, useRef, useState } from 'preact/hooks'
import { request } from '../../api/request.ts'
import { useResource } from '../../api/use-resource.ts'
import { href, navigate, route } from '../../app/router.ts'
import { Button } from '../../components/button.tsx'
import { ScanNote } from '../../components/scan-note.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatPlural } from '../../format/format.ts'
import { isBelow } from './paths.ts'

/** The server refuses to search for more. */
const textLengthMax = 256

export interface SearchProps {
  readonly selected: string
  /** Empty unless results are shown. */
  readonly text: string
  readonly under: string
  /** The widest scope that the user's grants allow. */
  readonly top: string
}

export function SearchBox({ selected, text }: SearchProps) {
  const [typed, setTyped] = useState(text)
  const input = useRef<HTMLInputElement>(null)
  useEffect(() => setTyped(text), [text])
  const clear = (): void => {
    setTyped('')
    navigate('tree', { path: selected })
    input.current?.focus()
  }
  const isPath = typed.startsWith('/')
  const search = (): void => navigate('tree', { path: selected, search: typed || undefined })
  const submit = (event: Event): void => {
    event.preventDefault()
    if (!isPath) return search()
    void goTo(typed, selected)
    return setTyped('')
  }
  return (
    <form class="tree-search" role="search" onSubmit={submit}>
      <input
        ref={input}
        aria-label="Search, or go to a path"
        placeholder="Search, or go to /a/path"
        enterkeyhint="search"
        autocomplete="off"
        spellcheck={false}
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
        onKeyDown={(event) => event.key === 'Escape' && clear()}
      />
      {isPath && (
        <Button type="submit" label="Go to this path">
          Go
        </Button>
      )}
      <Button icon="search" label="Search" onClick={search} />
      {text !== '' && <Button icon="close" label="Back to the tree" onClick={clear} />}
    </form>
  )
}

/** Opens the path. If no node has it, the text may be a value, such as the name of a file, so it is also searched for. */
async function goTo(text: string, selected: string): Promise<void> {
  const path = text.replace(/(?<=.)\/$/, '')
  navigate('tree', { path })
  const opened = route.peek()
  const status = await request('GET /v1/acl', { query: { path } }).then(
    () => 200,
    (error: ApiError) => error.status,
  )
  if (route.peek() !== opened || text.length > textLengthMax) return
  if (status === 404) navigate('tree', { path, search: text }, { replace: true })
  if (status === 400) navigate('tree', { path: selected, search: text }, { replace: true })
}

export function SearchResults({ selected, text, under, top }: SearchProps) {
  const result = useResource('GET /v1/search', {
    query: { path: under, text, in: 'both' },
  })
  const scopes = [
    { value: top, label: top === '/' ? 'Whole tree' : 'Whole grant' },
    ...[under === top ? selected : under]
      .filter((path) => isBelow(path, top))
      .map((value) => ({ value, label: 'Subtree' })),
  ]
  const setScope = (scope: string): void =>
    navigate('tree', { path: selected, search: text, under: scope })
  return (
    <div class="tree-results stack">
      {(scopes.length > 1 || top !== '/') && (
        <div class="row">
          <Segmented label="Search in" options={scopes} value={under} onChange={setScope} />
          {under !== '/' && (
            <code>
              <UserText text={under} />
            </code>
          )}
        </div>
      )}
      <Loaded resource={result}>
        {(found) => (
          <>
            <div role="status">
              {found.matches.length === 0 ? (
                <Empty icon="search" title="No name or value matches" />
              ) : (
                <strong>{formatPlural(found.matches.length, 'result')}</strong>
              )}
              <ScanNote scan={found} />
            </div>
            <ul aria-label="Search results">
              {found.matches.map(({ path, excerpt }) => (
                <li key={path}>
                  <a
                    class="mono"
                    href={href('tree', { path, search: text, under })}
                    aria-current={path === selected}
                  >
                    <UserText text={path} />
                    {excerpt !== null && (
                      <small class="muted">
                        <UserText text={excerpt.trim()} />
                      </small>
                    )}
                  </a>
                </li>
              ))}
            </ul>
          </>
        )}
      </Loaded>
    </div>
  )
}
