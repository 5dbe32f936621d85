/** The manual's programs for node-cron and NestJS, as three replicas that fire every second, and its crontab line. */
import assert from 'node:assert/strict'
import { before, describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { oncePerFiring } from '@quorate/recipes'
import { transformSync } from 'esbuild'
import { impatient, installOnce } from '../../harness/cached-install.ts'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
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

/** Longer than the 5 s for which node-cron's `shutdown` waits. */
const jobMs = 6_000

/** Each job is still running when its replica is stopped. */
function everySecond(program: string): string {
  const job = 'console.log(`report ${key}`)'
  assert.ok(program.includes(job))
  return program
    .replace("'0 * * * * *'", "'* * * * * *'")
    .replace('60_000', '1_000')
    .replace(job, `(${job}, new Promise((resolve) => setTimeout(resolve, ${jobMs})))`)
}

/** Fails unless the job runs for several firings after all replicas are up, each once and to its end. */
async function checkReplicas(program: string, address: string): Promise<void> {
  const start = serviceOf(`${program}\nconsole.log('started')`, modules)
  await using stack = new AsyncDisposableStack()
  const replicas = (await Promise.all([start(), start(), start()])).map((one) => stack.use(one))
  for (const replica of replicas) await replica.awaitOutput(/started/)
  const runs = (): string[] => replicas.flatMap(({ output }) => output.match(/^report .+$/gm) ?? [])
  const wanted = runs().length + firingCount
  await until(() => runs().length >= wanted)
  for (const replica of replicas) replica.signal('SIGTERM')
  for (const replica of replicas) await replica.exited
  assert.equal(new Set(runs()).size, runs().length)
  for (const replica of replicas) assert.doesNotMatch(replica.errors, /ZooKeeper|Error/)
  await using zk = new ZooKeeper(address)
  const firings = await oncePerFiring(zk, '/jobs/report').recent()
  assert.deepEqual([...new Set(firings.map(({ outcome }) => outcome))], ['succeeded'])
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

  it('with node-cron', async () => {
    await using server = await startQuorate()
    const program = documented(page, 'js', 'node-cron', server.address)
    await checkReplicas(everySecond(program), server.address)
  })

  it('with @nestjs/schedule', async () => {
    await using server = await startQuorate()
    const source = everySecond(documented(page, 'typescript', '@Cron', server.address))
    const { code } = transformSync(source + nestApplication, {
      loader: 'ts',
      tsconfigRaw: { compilerOptions: { experimentalDecorators: true } },
    })
    await checkReplicas(code, server.address)
  })
})

it("the manual's crontab line runs its command on one of three machines", async () => {
  await using server = await startQuorate()
  const line = documented('docs/guides/scripts.md', 'text', '0 3 * * *', server.address)
  const args = line.trim().replace('./report', 'echo sent').split(' ').slice(6)
  // cron does not pass on QUORATE_SERVERS, so the line must name the servers.
  assert.ok(args.includes('--server'))
  args[args.indexOf('--server') + 1] = server.address
  const results = await Promise.all([1, 2, 3].map(() => quorate.run(args, { timeoutMs: 60_000 })))
  assert.deepEqual(
    results.map(({ status, output, errors }) => `${status} ${output}${errors}`).toSorted(),
    ['0 ', '0 ', '0 sent\n'],
  )
})
