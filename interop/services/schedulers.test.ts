/** The manual's programs for node-cron and NestJS, as three replicas that fire every second. */
import assert from 'node:assert/strict'
import { before, describe, it } from 'node:test'
import { transformSync } from 'esbuild'
import { impatient, installOnce } from '../../harness/cached-install.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { until } from '../../harness/wait.ts'
import { documented, serviceOf } from './documented-program.ts'

const page = 'docs/recipes/scheduled-jobs.md'
const packages = [
  'node-cron@4.6.2',
  '@nestjs/common@12.8.0',
  '@nestjs/core@12.8.0',
  '@nestjs/schedule@12.0.4',
  'reflect-metadata@0.2.2',
  'rxjs@7.8.2',
]
const firingCount = 4

const nestApplication = `
import { Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { ScheduleModule } from '@nestjs/schedule'

@Module({ imports: [ScheduleModule.forRoot()], providers: [Reports] })
class Application {}

const app = await NestFactory.createApplicationContext(Application, { logger: ['error'] })
app.enableShutdownHooks()
`

let modules: string

function everySecond(program: string): string {
  return program.replaceAll("'0 * * * * *'", "'* * * * * *'").replaceAll('60_000', '1_000')
}

/** Fails unless each job runs for several firings after all replicas are up, and none runs twice. */
async function checkReplicas(program: string, jobs: readonly string[]): Promise<void> {
  const start = serviceOf(`${program}\nconsole.log('started')`, modules)
  await using stack = new AsyncDisposableStack()
  const replicas = (await Promise.all([start(), start(), start()])).map((one) => stack.use(one))
  for (const replica of replicas) await replica.awaitOutput(/started/)
  const runsOf = (job: string): string[] =>
    replicas.flatMap(({ output }) => output.match(new RegExp(`^${job} .+$`, 'gm')) ?? [])
  for (const job of jobs) {
    const wanted = runsOf(job).length + firingCount
    await until(() => runsOf(job).length >= wanted)
  }
  for (const replica of replicas) replica.signal('SIGTERM')
  for (const replica of replicas) await replica.exited
  for (const job of jobs) assert.equal(new Set(runsOf(job)).size, runsOf(job).length)
  for (const replica of replicas) assert.doesNotMatch(replica.errors, /ZooKeeper|Error/)
}

describe('each firing runs in one replica', { timeout: 400_000 }, () => {
  before(() => {
    modules = installOnce({
      name: `interop-${packages.join('-').replaceAll('/', '-')}`,
      packages,
      args: ['--ignore-scripts', '--prefer-offline', ...impatient],
      wants: "npm's registry",
    })
  })

  it('with node-cron, through run and through its hook', async () => {
    await using server = await startQuorate()
    const program = documented(page, 'js', 'node-cron', server.address)
    await checkReplicas(everySecond(program), ['report', 'cleanup'])
  })

  it('with @nestjs/schedule', async () => {
    await using server = await startQuorate()
    const source = everySecond(documented(page, 'typescript', '@Cron', server.address))
    const { code } = transformSync(source + nestApplication, {
      loader: 'ts',
      tsconfigRaw: { compilerOptions: { experimentalDecorators: true } },
    })
    await checkReplicas(code, ['report'])
  })
})
