/** The recorded releases, oldest first. `npm run interop -- record-release` adds one. */
import { join } from 'node:path'
import commitsByVersion from './releases.json' with { type: 'json' }

export { commitsByVersion }
export type Version = keyof typeof commitsByVersion
export const versions: readonly Version[] = Object.keys(commitsByVersion) as Version[]
export const tableFile: string = join(import.meta.dirname, 'releases.json')

export function recordedFile(version: string, name: 'data.tar.gz' | 'surface.json'): string {
  return join(import.meta.dirname, 'recorded', version, name)
}
