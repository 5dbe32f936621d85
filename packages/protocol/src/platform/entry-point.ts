/** Finds the entry point of a thread or process, which is beside its caller in the sources, the compiled package and the bundle. */

/** @param source the relative path of a TypeScript file */
export function entryUrl({ url }: { readonly url: string }, source: string): string {
  const name = url.endsWith('.ts') ? source : source.replace(/ts$/, 'js')
  return url.slice(0, url.lastIndexOf('/') + 1) + name
}

/** For a worker with `eval`. A thread inherits the options of its process, and `--input-type` forbids a file as the entry point. */
export function entryScript(caller: { readonly url: string }, source: string): string {
  return `import(${JSON.stringify(entryUrl(caller, source))})`
}
