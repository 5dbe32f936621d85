/** The frame around every page. */
import './app.css'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { trackEnsemble } from '../api/ensemble.ts'
import { refusal, trackIdentity } from '../api/identity.ts'
import { Button } from '../components/button.tsx'
import { Icon } from '../components/icon.tsx'
import { Toasts } from '../components/toast.tsx'
import { type PageEntry, pages } from '../pages/pages.ts'
import { Account, SignOutNotice } from './account.tsx'
import { CurrentPage } from './current-page.tsx'
import { href, route } from './router.ts'
import { ConnectionBanner, ServerStatus } from './server-status.tsx'
import { openShortcuts, Shortcuts } from './shortcuts.tsx'
import { SignInPage } from './sign-in-form.tsx'
import { otherTheme, toggleTheme } from './theme.ts'

export function App() {
  const path = route.value.page
  const page = path === '' ? pages[0] : pages.find((each) => each.path === path)
  const main = useRef<HTMLElement>(null)
  const shownPage = useRef(page)
  useLayoutEffect(trackEnsemble, [])
  useLayoutEffect(trackIdentity, [])
  useEffect(() => {
    document.title = `${page?.title ?? 'Page not found'} · Quorate`
    if (shownPage.current === page) return
    shownPage.current = page
    // A keyboard or screen reader user continues at the top of the new page.
    if (!main.current?.contains(document.activeElement))
      main.current?.focus({ preventScroll: true })
    scrollTo(0, 0)
  }, [page])
  return (
    <div class="app">
      <header class="top-bar">
        <button type="button" class="button skip-link" onClick={() => main.current?.focus()}>
          Skip to content
        </button>
        <a class="brand" href={href('')}>
          <img src="favicon.svg" alt="" width="26" height="26" />
          Quorate
        </a>
        <ServerStatus />
        <div class="row top-bar-actions">
          <span class="keyboard-only">
            <Button
              variant="quiet"
              icon="keyboard"
              label="Keyboard shortcuts"
              onClick={openShortcuts}
            />
          </span>
          <Button
            variant="quiet"
            icon={otherTheme.value === 'dark' ? 'moon' : 'sun'}
            label={`Switch to the ${otherTheme.value} theme`}
            onClick={toggleTheme}
          />
          <Account />
        </div>
      </header>
      <Navigation current={page} />
      <main ref={main} tabIndex={-1}>
        <ConnectionBanner />
        <SignOutNotice />
        {refusal.value === undefined ? (
          <CurrentPage key={page?.path} page={page} />
        ) : (
          <SignInPage reason={refusal.value} />
        )}
      </main>
      <Shortcuts />
      <Toasts />
    </div>
  )
}

function Navigation({ current }: { readonly current: PageEntry | undefined }) {
  return (
    <nav class="navigation" aria-label="Pages">
      {pages.map((page) => (
        <a
          key={page.path}
          href={href(page.path)}
          aria-current={page === current ? 'page' : undefined}
        >
          <Icon name={page.icon} />
          {page.title}
        </a>
      ))}
    </nav>
  )
}
