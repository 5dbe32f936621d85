/** Shows the page that the address names. */
import { useErrorBoundary } from 'preact/hooks'
import { Button } from '../components/button.tsx'
import { Page } from '../components/page.tsx'
import { Empty } from '../components/states.tsx'
import type { PageEntry } from '../pages/pages.ts'
import { href } from './router.ts'

export function CurrentPage({ page }: { readonly page: PageEntry | undefined }) {
  const [renderError] = useErrorBoundary((error) => reportError(error)) as [unknown, () => void]
  if (page === undefined) {
    return (
      <Page title="Page not found">
        <Empty icon="search" title="The console has no page at this address">
          <a href={href('')}>Go to the overview</a>
        </Empty>
      </Page>
    )
  }
  if (!(renderError instanceof Error)) return <page.Content />
  return (
    <Page title={page.title}>
      <Empty icon="warning" title="This page cannot be shown">
        <p>{renderError.message}</p>
        <Button onClick={() => location.reload()}>Reload the console</Button>
      </Empty>
    </Page>
  )
}
