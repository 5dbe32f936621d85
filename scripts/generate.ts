/**
 * Writes the generated parts of the documentation, and the simulator's list of code probes.
 *
 *     npm run generate               writes what has changed
 *     npm run generate -- --api      writes the API report instead, from the declarations of the last build
 *     npm run generate -- --check    writes nothing, exits with 1 when something is stale
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { replaceRegion } from './generated-region.ts'
import { readText, rootDirectory } from './repository.ts'

const { values } = parseArgs({
  options: {
    api: { type: 'boolean', default: false },
    check: { type: 'boolean', default: false },
  },
})

// Each list is loaded on demand: one imports a compiler, and the other most of the source.
const regions = values.api
  ? [(await import('./generate-api-report.ts')).apiReportRegion]
  : (await import('./generated-regions.ts')).generatedRegions

let staleCount = 0
for (const { page, name, render } of regions) {
  const text = readText(page)
  const wanted = replaceRegion(text, name, render())
  if (text === wanted) continue
  staleCount++
  if (!values.check) writeFileSync(join(rootDirectory, page), wanted)
  process.stdout.write(`${page}: ${name} ${values.check ? 'is stale' : 'was written'}\n`)
}
if (values.check && staleCount > 0) {
  const command = values.api ? 'npm run generate -- --api' : 'npm run generate'
  process.stdout.write(`Run \`${command}\`, and review the changes with \`git diff\`.\n`)
  process.exitCode = 1
}
