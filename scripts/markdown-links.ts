/** Checks the relative links of a Markdown page, including their anchors. */
import { statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { exists, readText, rootDirectory } from './repository.ts'

/** The links in `text`, the content of `page`, whose file or heading does not exist. */
export function brokenLinks(page: string, text: string): readonly string[] {
  return linksOf(text)
    .filter((link) => !resolves(link, { page, text }))
    .map((link) => `${page} → ${link}`)
}

/** The targets of the relative links and images in `text`. */
export function linksOf(text: string): readonly string[] {
  return [...withoutCodeBlocks(text).matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, link]) => link!)
    .filter((link) => !/^[a-z]+:/.test(link))
}

/** The anchors that GitHub gives the headings of `text`. A repeated heading gets a numeric suffix. */
export function anchorsOf(text: string): ReadonlySet<string> {
  const anchors = new Set<string>()
  for (const [, heading] of withoutCodeBlocks(text).matchAll(/^#{1,6} +(.*)$/gm)) {
    const slug = slugOf(heading!)
    let anchor = slug
    for (let count = 1; anchors.has(anchor); count++) anchor = `${slug}-${count}`
    anchors.add(anchor)
  }
  return anchors
}

/** The anchor that GitHub gives the first heading with this text. */
export function slugOf(heading: string): string {
  return heading
    .trim()
    .replaceAll(/\]\([^)]*\)/g, '')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{Nd} _-]/gu, '')
    .replaceAll(' ', '-')
}

function resolves(link: string, from: { readonly page: string; readonly text: string }): boolean {
  const [path = '', anchor] = link.split('#')
  if (path === '') return anchorsOf(from.text).has(anchor ?? '')
  const target = posix.join(posix.dirname(from.page), path)
  // The site cannot publish a directory.
  if (!exists(target) || statSync(join(rootDirectory, target)).isDirectory()) return false
  return anchor === undefined || !target.endsWith('.md') || anchorsOf(readText(target)).has(anchor)
}

function withoutCodeBlocks(text: string): string {
  return text.replaceAll(/^ *```.*\n[\s\S]*?^ *```$/gm, '')
}
