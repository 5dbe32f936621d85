/**
 * Finds the exports and members that the pages for programmers mention, and that the API report has lost. This covers tables, prose and
 * JavaScript, which no compiler reads. A member counts as present while any public type has one of that name. A type that
 * has left the report counts once, as an export, because the names of its members are often ordinary words of the pages.
 */
import { codeBlocksIn } from '../../../scripts/code-blocks.ts'
import type { Break } from './upgrade-steps.ts'
import { codeSpansOf, type Pages } from './user-docs.ts'

const programmingPages =
  /^(?:packages\/|docs\/(?:recipes\/|reference\/recipes|guides\/(?:changes|testing|tutorial)))/
const exportPattern = /^ {8}(?:\w+ as )?(\w+),?$/gm
const memberPattern = /^ {4,}(?:(?:abstract|static|readonly|get|set) )*(\w+)\??[(<:]/gm
/** The kind and the name, without the number that API Extractor appends to a name that is taken. */
const declaredName = /^(?:(?:export|declare|abstract) )*([a-z]+ [A-Za-z\d]+)/gm

/** @param reports the texts of `api/quorate.api.md` */
export function nameBreaks(
  pages: Pages,
  reports: { readonly released: string; readonly current: string },
): readonly Break[] {
  const mentioned = new Set(
    [...pages].filter(([page]) => programmingPages.test(page)).flatMap(([, text]) => wordsOf(text)),
  )
  const lost = (kind: string, pattern: RegExp, released: string): readonly Break[] => {
    const current = namesIn(reports.current, pattern)
    return [...namesIn(released, pattern)]
      .filter((name) => mentioned.has(name) && !current.has(name))
      .map((name) => ({ what: `The ${kind} ${name} is gone`, terms: [name] }))
  }
  const currentTypes = namesIn(reports.current, declaredName)
  const remainingTypes = reports.released
    .split(/^(?=[a-z])/m)
    .filter((declaration) =>
      [...namesIn(declaration, declaredName)].some((it) => currentTypes.has(it)),
    )
  return [
    ...lost('export', exportPattern, reports.released),
    ...lost('member', memberPattern, remainingTypes.join('')),
  ]
}

function namesIn(report: string, pattern: RegExp): ReadonlySet<string> {
  return new Set(Array.from(report.matchAll(pattern), ([, name]) => name!))
}

function wordsOf(text: string): readonly string[] {
  const uncompiled = codeBlocksIn(text).filter(({ kind }) => /^(?:js|typescript)$/.test(kind))
  return [...codeSpansOf(text), ...uncompiled.map((it) => it.text)].join(' ').match(/\w+/g) ?? []
}
