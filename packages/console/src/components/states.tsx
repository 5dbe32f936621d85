/** What a page shows instead of its content, or above it: the loading, empty and error states, and notices. */
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { ComponentChildren } from 'preact'
import { openSignIn } from '../api/identity.ts'
import type { Resource } from '../api/use-resource.ts'
import type { Tone } from './badge.tsx'
import { Button } from './button.tsx'
import { Icon, type IconName } from './icon.tsx'

export function Loading({ label = 'Loading…' }: { readonly label?: string }) {
  return (
    <div class="state state-loading" role="status">
      <span class="spinner" />
      {label}
    </div>
  )
}

export interface EmptyProps {
  readonly icon?: IconName
  readonly title: string
  readonly children?: ComponentChildren
}

export function Empty({ icon = 'info', title, children }: EmptyProps) {
  return (
    <div class="state">
      <span class="state-icon">
        <Icon name={icon} />
      </span>
      <p class="state-title">{title}</p>
      {children && <div class="state-text">{children}</div>}
    </div>
  )
}

const errorHeadings: Readonly<Record<number, readonly [IconName, string]>> = {
  0: ['offline', 'The server is unreachable'],
  401: ['lock', 'Sign in to continue'],
  403: ['lock', 'Access denied'],
  404: ['search', 'Not found'],
  429: ['clock', 'Too many requests'],
  503: ['clock', 'The server is not ready'],
}

export interface ErrorStateProps {
  readonly error: Error
  readonly onRetry?: (() => void) | undefined
}

export function ErrorState({ error, onRetry }: ErrorStateProps) {
  const status = error instanceof ApiError ? error.status : -1
  const [icon, title] = errorHeadings[status] ?? ['warning', 'The request failed']
  const isDenied = status === 401 || status === 403
  return (
    <div role="alert">
      <Empty icon={icon} title={title}>
        <p>{error.message}</p>
        {error instanceof ApiError && <code>{error.code}</code>}
        {isDenied && (
          <Button variant="primary" onClick={openSignIn}>
            Sign in
          </Button>
        )}
        {!isDenied && onRetry && (
          <Button icon="refresh" onClick={onRetry}>
            Try again
          </Button>
        )}
      </Empty>
    </div>
  )
}

export interface LoadedProps<T> {
  readonly resource: Resource<T>
  readonly children: (data: T) => ComponentChildren
}

/** Renders the data of a resource, or its loading or error state. */
export function Loaded<T>({ resource: { data, error, reload }, children }: LoadedProps<T>) {
  if (data !== undefined) return <>{children(data)}</>
  return error === undefined ? <Loading /> : <ErrorState error={error} onRetry={reload} />
}

export interface NoticeProps {
  readonly tone?: Tone
  readonly title?: string
  readonly children?: ComponentChildren
}

export function Notice({ tone = 'info', title, children }: NoticeProps) {
  const isProblem = tone === 'warning' || tone === 'danger'
  return (
    <div class={`notice tone-${tone}`} role={isProblem ? 'alert' : 'status'}>
      <Icon name={isProblem ? 'warning' : 'info'} />
      <div>
        {title && <strong>{title}</strong>}
        <div>{children}</div>
      </div>
    </div>
  )
}
