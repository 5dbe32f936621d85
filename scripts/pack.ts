/** `npm run pack`: writes the tarballs of the published packages. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { packTarballs } from './package-tarballs.ts'
import { publishedPackages, rootDirectory } from './repository.ts'

const directory = join(rootDirectory, 'tarballs')
rmSync(directory, { recursive: true, force: true })
mkdirSync(directory)
const [client, , testkit, quorate] = await packTarballs(publishedPackages, directory)
console.log(`For the client and the recipes, run in your project: npm install "${client!.path}"`)
console.log(`To add the test kit: npm install --save-dev "${testkit!.path}"`)
console.log(`For the command and all libraries: npm install "${quorate!.path}"`)
