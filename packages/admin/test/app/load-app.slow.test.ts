import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { repositoryRoot } from '../../../../harness/repository.ts'
import { runChecked } from '../../../../harness/run-program.ts'

const matching = (pattern: RegExp, files: string[]) => files.filter((url) => pattern.test(url))

it('loads only the code that a request needs, a few files per event-loop iteration', async () => {
  const program = join(import.meta.dirname, 'first-request.ts')
  const paths = ['/livez', '/metrics', '/commands/ruok', '/v1/whoami', '/v1/openapi.json']
  const output = await runChecked([process.execPath, '--conditions=source', program, ...paths])
  const [probe, scrape, ...others] = JSON.parse(output) as string[][][]

  assert.deepEqual(matching(/node_modules/, [probe, scrape].flat(2)), [])
  assert.deepEqual(matching(/node_modules\/(@fastify\/swagger|yaml)\//, others[1].flat()), [])
  assert.deepEqual(matching(/\/(zod|swagger|v1)\//, others[0].flat()), [])
  assert.notDeepEqual(matching(/node_modules\/fastify\//, others.flat(2)), [])
  assert.deepEqual(matching(/node_modules\/(ajv|pino|light-my-request)\//, others.flat(2)), [])
  assert.deepEqual(
    others.flat().filter((files) => files.length > 16),
    [],
  )
})

it('has the API in small chunks of the built command, because a chunk loads in one iteration', () => {
  const chunks = globSync(join(repositoryRoot, 'packages/cli/dist/bundle/*.js'))
    .map((path) => readFileSync(path, 'utf8'))
    .filter((code) => code.includes('// packages/admin/src/v1/'))
  assert.notEqual(chunks.length, 0)
  for (const code of chunks) {
    const sources = [...new Set(code.match(/(?<=^\/\/ )packages\/.*/gm))]
    // Building schemas takes far longer than compiling their code.
    assert.ok(matching(/\/contract\//, sources).length <= 1, sources.join())
    assert.ok(code.length < 100_000, sources.join())
  }
})
