/** Builds the navigation from the tables of the manual's index, in their order. */
import { posix } from 'node:path'
import type { DefaultTheme } from 'vitepress'
import { readText } from '../../scripts/repository.ts'

type Item = DefaultTheme.SidebarItem

const index = 'docs/README.md'
/** The pages of the recipes are listed there instead. */
const recipesIndex = 'packages/recipes/README.md'

export function sidebar(): Item[] {
  const [, ...sections] = readText(index).split(/^## /m)
  const listed = new Set([index, 'docs/getting-started.md'])
  const groups = sections.map((section) => ({
    text: section.split('\n')[0],
    rows: [...section.matchAll(/^\| (.+?) \| (.*\]\(.*) \|$/gm)].map(([, subject, links]) => ({
      subject: subject,
      pages: newPages(index, links, listed),
    })),
  }))
  const first = [
    { text: 'Overview', link: '/' },
    { text: 'Getting started', link: '/docs/getting-started' },
    { text: 'Find a task', link: '/docs/' },
  ]
  const itemOf = ({ text, page }: Page): Item => {
    const link = `/${page.replace(/(?:README)?\.md$/, '')}`
    const children = page === recipesIndex ? newPages(page, readText(page), listed) : []
    return children.length === 0
      ? { text, link }
      : { text, link, collapsed: true, items: children.map(itemOf) }
  }
  return [
    { items: first },
    ...groups.map(({ text, rows }) => ({
      text,
      items: rows.flatMap(({ subject, pages }) =>
        pages.length > 2
          ? { text: subject, collapsed: true, items: pages.map(itemOf) }
          : pages.map(itemOf),
      ),
    })),
  ]
}

interface Page {
  readonly text: string
  readonly page: string
}

/** The pages that `text` links to and that are not listed yet, with their titles. Links to a heading are left out. */
function newPages(from: string, text: string, listed: Set<string>): Page[] {
  return [...text.matchAll(/\[([^\]]+)\]\(([^)#]+\.md)\)/g)].flatMap(([, label, link]) => {
    const page = posix.join(posix.dirname(from), link)
    if (listed.has(page)) return []
    listed.add(page)
    const title = from === index ? label : /^# (.*)/.exec(readText(page))![1]
    return { text: title[0].toUpperCase() + title.slice(1), page }
  })
}
