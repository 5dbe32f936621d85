/** `npm run set-version -- VERSION`: rewrites every place that holds the current version. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { currentVersion, rootDirectory } from './repository.ts'
import { isVersion, rewrittenFiles } from './version-places.ts'

const to = process.argv.slice(2).join(' ')
if (!isVersion(to)) {
  console.error(
    `The version must be X.Y.Z or X.Y.Z-dev, but is "${to}". Usage: npm run set-version -- VERSION`,
  )
  process.exit(2)
}

const from = currentVersion()
const textByFile = rewrittenFiles({ from, to })
for (const [file, text] of textByFile) writeFileSync(join(rootDirectory, file), text)
console.log(`Changed the version from ${from} to ${to} in ${textByFile.size} files.`)
