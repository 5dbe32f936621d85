/**
 * Runs steps of the release workflow as its jobs do. The publishing steps run from a copy of the scripts without `node_modules`, and
 * with an empty home and environment, so they see neither this machine's registries nor its credentials.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repositoryRoot } from '../../harness/repository.ts'
import { type ProgramResult, runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

type Variables = Readonly<Record<string, string>>

export class ReleaseJob {
  /** The working directory and the home of each step. */
  readonly directory: string = scratchDirectory('release-job')
  readonly release: string = join(this.directory, 'release')
  readonly #variables: Variables

  /** @param variables the destinations, which must be on the loopback interface */
  constructor(variables: Variables = {}) {
    this.#variables = {
      PATH: process.env['PATH']!,
      HOME: this.directory,
      GITHUB_SERVER_URL: 'https://github.example',
      GITHUB_REPOSITORY: 'Owner/Quorate',
      npm_config_globalconfig: join(this.directory, 'no-global-npmrc'),
      ...variables,
    }
    mkdirSync(this.release)
    for (const path of ['package.json', 'scripts'])
      cpSync(join(repositoryRoot, path), join(this.directory, path), { recursive: true })
  }

  /** Makes the copy a checkout of another version. */
  setVersion(version: string): void {
    writeFileSync(join(this.directory, 'package.json'), JSON.stringify({ version, type: 'module' }))
  }

  /** A step that packs runs from the built checkout, as in the workflow. */
  step(name: string, variables: Variables = {}): Promise<ProgramResult> {
    const checkout = name.startsWith('pack-') ? repositoryRoot : this.directory
    const script = join(checkout, 'scripts/publishing/main.ts')
    return this.run([process.execPath, script, name], variables)
  }

  run(command: readonly string[], variables: Variables = {}): Promise<ProgramResult> {
    const pairs = Object.entries({ ...this.#variables, ...variables }).map((it) => it.join('='))
    return runProgram({
      command: 'env',
      args: ['-i', ...pairs, ...command],
      directory: this.directory,
      timeoutMs: 900_000,
    })
  }
}
