/** `npm run pack`: writes the tarballs for applications and their tests, and those of the other packages. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { packTarballs } from './package-tarballs.ts'
import { rootDirectory } from './repository.ts'

const directory = join(rootDirectory, 'tarballs')
rmSync(directory, { recursive: true, force: true })
mkdirSync(directory)
const [client, testkit] = await packTarballs(['client', 'testkit', 'recipes', 'cli'], directory)
console.log(`For the client and the recipes, run in your project: npm install "${client!.path}"`)
console.log(`To add the test kit: npm install --save-dev "${testkit!.path}"`)
console.log(`The other tarballs must be installed together: npm install "${directory}"/*.tgz`)
