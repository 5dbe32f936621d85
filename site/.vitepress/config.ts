/** Publishes the repository's Markdown pages where they are, so that each reads the same in the repository and on the site. */
import { copyFileSync, mkdirSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { slug } from 'github-slugger'
import { defineConfig, type MarkdownRenderer } from 'vitepress'
import { linksOf } from '../../scripts/markdown-links.ts'
import { readText, rootDirectory } from '../../scripts/repository.ts'
import { sidebar } from './sidebar.ts'

const logo = 'packages/console/static/favicon.svg'
/** Linked files that are not pages, such as sources and deployment files. They are published as plain text. */
const isAttachment = (link: string): boolean => !/^(?:[a-z]+:|#)|\.(?:md|png|svg)(?:#|$)/.test(link)
const withIndex = (path: string): string => path.replace(/README\.md/, 'index.md')
/** Pages that are published, but left out of the search. */
const forContributors =
  /^(?:docs\/(?:adr|internals)\/|bench\/|harness\/|interop\/|CONTRIBUTING|STYLE|packages\/(?!client|recipes|testkit|server))/

/** The pages and files that can be reached from the README. */
const pages = new Set(['README.md'])
const attachments = new Set<string>()
for (const page of pages) {
  for (const link of linksOf(readText(page))) {
    const target = posix.join(posix.dirname(page), link.split('#')[0])
    if (isAttachment(link)) attachments.add(target)
    else if (target.endsWith('.md')) pages.add(target)
  }
}

function adaptMarkdown(markdown: MarkdownRenderer): void {
  const { link_open: renderLink, fence: renderFence } = markdown.renderer.rules
  markdown.renderer.rules['link_open'] = (tokens, index, ...rest) => {
    const token = tokens[index]
    const link = token.attrGet('href')!
    token.attrSet(
      'href',
      isAttachment(link) ? `${link}.txt` : link.includes('://') ? link : withIndex(link),
    )
    return renderLink!(tokens, index, ...rest)
  }
  markdown.renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]
    if (info.trim() !== 'mermaid') return renderFence!(tokens, index, ...rest)
    return `<MermaidDiagram source="${encodeURIComponent(content)}" />`
  }
}

export default defineConfig({
  title: 'Quorate',
  description: 'A ZooKeeper-compatible coordination service',
  head: [['link', { rel: 'icon', href: '/logo.svg' }]],
  srcDir: '..',
  srcExclude: ['site/**', 'tarballs/**', 'data/**', 'quorate-data/**'],
  outDir: 'dist',
  cacheDir: 'node_modules/.cache',
  rewrites: withIndex,
  // VitePress does not know about the attachments, and copying a missing one fails below.
  ignoreDeadLinks: [/^https?:\/\/localhost/, /\.txt$/],
  markdown: {
    anchor: { slugify: (heading) => slug(heading.trim()) },
    attrs: { disable: true },
    config: adaptMarkdown,
  },
  themeConfig: {
    logo: '/logo.svg',
    nav: [
      { text: 'Get started', link: '/docs/getting-started' },
      { text: 'Manual', link: '/docs/' },
      // TypeDoc writes these pages, so VitePress must not route to them.
      { text: 'API reference', link: '/api/', target: '_self' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        _render: (source, page, markdown) =>
          forContributors.test(page.relativePath) ? '' : markdown.render(source, page),
        miniSearch: {
          searchOptions: {
            combineWith: 'AND',
            // Task pages come first.
            boostDocument: (id: string) =>
              id.startsWith('/CHANGELOG') ? 0.3 : id.startsWith('/docs/reference') ? 0.6 : 1,
          },
        },
      },
    },
  },
  vite: {
    plugins: [
      {
        // The pages are outside this directory and cannot find its Vue. Their compiled form is inside it.
        name: 'external-vue',
        enforce: 'pre',
        resolveId: (id, _importer, { ssr }) =>
          ssr && /^vue(?:\/|$)/.test(id) ? { id, external: true } : null,
      },
    ],
    build: { chunkSizeWarningLimit: 4000 },
  },
  buildEnd({ outDir }) {
    copyFileSync(join(rootDirectory, logo), join(outDir, 'logo.svg'))
    for (const file of attachments) {
      mkdirSync(join(outDir, dirname(file)), { recursive: true })
      copyFileSync(join(rootDirectory, file), join(outDir, `${file}.txt`))
    }
  },
})
