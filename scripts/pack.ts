/** Puts all packages into a folder as they would be published, to try them in a project of one's own: `npm run pack`. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { packTarballs } from './package-tarballs.ts'
import { rootDirectory } from './repository.ts'

const directory = join(rootDirectory, 'tarballs')
rmSync(directory, { recursive: true, force: true })
mkdirSync(directory)
await packTarballs(['client', 'recipes', 'testkit', 'cli'], directory)
console.log(`To use the packages in another project, run: npm install ${join(directory, '*.tgz')}`)
