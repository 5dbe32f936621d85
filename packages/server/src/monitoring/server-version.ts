/** The version that clients and tools see. */
import { statSync } from 'node:fs'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { buildCommit } from './build-commit.ts'

/** The version of the packages; a test keeps it equal to package.json. */
export const packageVersion = '0.10.0-dev'

/** The version with the commit, if it is known, as semantic versioning writes it: `0.8.0+0123456789ab`. */
export const buildVersion: string =
  buildCommit === undefined ? packageVersion : `${packageVersion}+${buildCommit}`

/** Read once, because an upgrade replaces the files of a running server. */
const builtAt = ownDate().toISOString()

/**
 * Starts with the version of Apache ZooKeeper whose features the server has, because clients select features by the leading
 * numbers. Scanners derive advisories from it, so it is the first version with all fixes that SECURITY.md lists.
 * Monitoring tools accept only letters, digits, dots and hyphens before the comma. The date is that of the build.
 */
export function serverVersion(): string {
  const date = `${builtAt.slice(0, 10)} ${builtAt.slice(11, 16)} UTC`
  return `3.9.7-quorate-${buildVersion.replace('+', '-')}, built on ${date}`
}

/** In a bundle, and under some test runners, a module has no file name. The process's start time is used instead. */
function ownDate(): Date {
  return ifReadable(() => statSync(import.meta.filename).mtime) ?? new Date()
}
