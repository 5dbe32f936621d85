/** Builds the image without a container engine: it runs the Containerfile's assembly step and reads the later stages. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { repositoryRoot } from '../../../harness/repository.ts'
import { runProgram } from '../../../harness/run-program.ts'

export interface Image {
  readonly root: string
  /** `UID:GID`. */
  readonly user: string
  readonly environment: Readonly<Record<string, string>>
  readonly volumes: readonly string[]
  readonly entryPoint: readonly string[]
  readonly command: readonly string[]
  readonly healthCheck: readonly string[]
}

interface Instruction {
  readonly name: string
  readonly text: string
}

/** Any other instruction in the image's stage would change the image without changing what the tests run. */
const understood = /^(?:LABEL|EXPOSE|COPY|ENV|USER|VOLUME|HEALTHCHECK|ENTRYPOINT|CMD)$/

const instructions: readonly Instruction[] = readFileSync(
  join(repositoryRoot, 'deploy/image/Containerfile'),
  'utf8',
)
  .replaceAll('\\\n', '')
  .split('\n')
  .filter((line) => /^[^#\s]/.test(line))
  .map((line) => ({ name: line.split(' ')[0]!, text: line.slice(line.indexOf(' ') + 1) }))

const imageStageAt = instructions.findIndex(({ text }) => text === 'scratch AS quorate')
const imageStage = stageFrom('scratch AS quorate')

function stageFrom(from: string): readonly Instruction[] {
  const rest = instructions.slice(instructions.findIndex(({ text }) => text === from) + 1)
  return rest.slice(
    0,
    rest.findIndex(({ name }) => name === 'FROM'),
  )
}

/** The image that `--target` builds. */
export function targetOf(image: Image, target: 'bitnami' | 'confluent'): Image {
  return stageFrom(`quorate AS ${target}`).reduce((base, { name, text }) => {
    if (name === 'USER') return { ...base, user: text }
    if (name === 'ENV') return { ...base, environment: { ...base.environment, ...pairsIn(text) } }
    assert.equal(name, 'VOLUME')
    return { ...base, volumes: [...base.volumes, ...(JSON.parse(text) as string[])] }
  }, image)
}

/** @param root an empty directory. The checkout must be built. */
export async function buildImage(root: string): Promise<Image> {
  assert.deepEqual(instructions.at(-1), { name: 'FROM', text: 'quorate' })
  for (const { name } of imageStage) assert.match(name, understood)
  const [script, target] = instructions[imageStageAt - 1]!.text.split(' ')
  assert.equal(only('COPY'), `--from=build ${target} /`)
  const { status, errors } = await runProgram({
    command: 'env',
    args: [
      `PATH=${dirname(process.execPath)}:${process.env['PATH']}`,
      join(repositoryRoot, script!),
      root,
    ],
    timeoutMs: 300_000,
  })
  assert.equal(status, 0, errors)
  return {
    root,
    user: only('USER'),
    environment: pairsIn(only('ENV')),
    volumes: listOf('VOLUME'),
    entryPoint: listOf('ENTRYPOINT'),
    command: listOf('CMD'),
    healthCheck: listOf('HEALTHCHECK'),
  }
}

function pairsIn(text: string): Record<string, string> {
  return Object.fromEntries(text.split(/\s+/).map((pair) => pair.split('=') as [string, string]))
}

function only(name: string): string {
  const found = imageStage.filter((instruction) => instruction.name === name)
  assert.equal(found.length, 1, `the number of ${name} instructions`)
  return found[0]!.text
}

function listOf(name: string): readonly string[] {
  const text = only(name)
  return JSON.parse(text.slice(text.indexOf('['))) as string[]
}
