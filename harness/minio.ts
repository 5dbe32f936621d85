/** A real MinIO on loopback, with one empty bucket. `.ci/install DIRECTORY minio` installs the program, which must be in `PATH`. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { ChildProgram } from './child-program.ts'
import { freePort } from './ports.ts'

/** With these variables, AWS's SDK contacts only that loopback port. */
export function storeEnvironment(port: number): Record<string, string> {
  return {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_ACCESS_KEY_ID: 'quorate-test',
    AWS_SECRET_ACCESS_KEY: 'secret-of-the-test-store',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
  }
}

// A developer's own settings, such as AWS_ENDPOINT_URL_S3, would take precedence.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name]
process.env['AWS_EC2_METADATA_DISABLED'] = 'true'

export class Minio implements AsyncDisposable {
  readonly url = 's3://backups'
  readonly port: number
  /** For every process that uses the store. */
  readonly env: Record<string, string>
  readonly #directory = mkdtempSync(join(tmpdir(), 'quorate-minio-'))
  #program: ChildProgram | undefined

  private constructor(port: number) {
    this.port = port
    this.env = storeEnvironment(port)
    mkdirSync(join(this.#directory, 'data/backups'), { recursive: true })
  }

  static async start(environment: Readonly<Record<string, string>> = {}): Promise<Minio> {
    const minio = new Minio(await freePort())
    await minio.restart(environment)
    return minio
  }

  /** Starts the store on the same port and data. */
  async restart(environment: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.stop()
    const address = `127.0.0.1:${this.port}`
    this.#program = await ChildProgram.start({
      command: 'minio',
      args: ['server', '--address', address, join(this.#directory, 'data')],
      environment: {
        HOME: this.#directory,
        MINIO_ROOT_USER: this.env['AWS_ACCESS_KEY_ID'],
        MINIO_ROOT_PASSWORD: this.env['AWS_SECRET_ACCESS_KEY'],
        MINIO_UPDATE: 'off',
        MINIO_BROWSER: 'off',
        ...environment,
      },
    })
    await this.#program.eventually('MinIO to start', async () => {
      const response = await fetch(`http://${address}/minio/health/cluster`).catch(() => {})
      return response?.ok || undefined
    })
  }

  /** Keeps the data. */
  async stop(): Promise<void> {
    await this.#program?.kill()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
    rmSync(this.#directory, { recursive: true, force: true })
  }
}
