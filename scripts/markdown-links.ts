/** Finds the files that a Markdown page links to. */

/** The targets of the relative links and images in `text`. */
export function linksOf(text: string): readonly string[] {
  const prose = text.replaceAll(/^ *```.*\n[\s\S]*?^ *```$/gm, '')
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, link]) => link!)
    .filter((link) => !/^[a-z]+:/.test(link))
}
