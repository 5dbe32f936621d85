/** Resolves a zoo.cfg whose neighbouring files exist only in memory. */
import { type ConfigSources, type ResolvedConfig, resolveConfig } from '../src/server-config.ts'

export const minimal = 'dataDir=/d\nclientPort=2181\n'

export function resolveLines(
  lines: string,
  more: Omit<ConfigSources, 'file' | 'readFile'> & {
    readonly files?: Readonly<Record<string, string>>
  } = {},
): ResolvedConfig {
  const readFile = (path: string) => new Map(Object.entries(more.files ?? {})).get(path)
  return resolveConfig({
    file: { path: '/c/zoo.cfg', text: minimal + lines },
    environment: {},
    readFile,
    ...more,
  })
}

/** One line per warning: its code and its message. */
export function warningsOf({ notices }: ResolvedConfig): string {
  return notices
    .filter(({ level }) => level === 'warn')
    .map(({ code, message }) => `${code} ${message}`)
    .join('\n')
}
