/** How long a JVM takes for five JUnit tests, each with a new server: Quorate's extension against Curator's `TestingServer`. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { classPath, junitJars } from '../../harness/foreign-programs.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runChecked, runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { quantile } from '../runner/medians.ts'
import { count, parseOptions } from '../runner/options.ts'
import { record } from '../runner/record.ts'

const options = parseOptions({ pairs: count(6), save: false })

const classes = scratchDirectory('junit')
const jars = classPath([...junitJars, 'curator-test', 'guava', 'metrics-core', 'snappy-java'])
const sources = ['examples/junit/QuorateExtension.java', 'bench/junit/FiveTests.java']

async function secondsOf(testClass: string): Promise<number> {
  const main = 'org.junit.platform.console.ConsoleLauncher'
  const startMs = performance.now()
  const { output } = await runProgram({
    command: '/usr/bin/java',
    args: ['-cp', `${classes}:${jars}`, main, '-c', `FiveTests$${testClass}`],
    environment: { QUORATE: join(repositoryRoot, 'packages/cli/bin/quorate') },
    timeoutMs: 120_000,
  })
  assert.match(output, / 5 tests successful/)
  return (performance.now() - startMs) / 1_000
}

await record(options, { folder: 'junit' }, async (reporter) => {
  const files = sources.map((file) => join(repositoryRoot, file))
  await runChecked(['javac', '-cp', jars, '-d', classes, ...files])
  const pairs: { quorate: number; curator: number }[] = []
  // The first pair only fills the page cache.
  for (let pair = 0; pair <= options.pairs; pair++)
    pairs.push({
      quorate: await secondsOf('OnQuorate'),
      curator: await secondsOf('OnTestingServer'),
    })
  const median = (of: (pair: (typeof pairs)[number]) => number): number =>
    quantile(pairs.slice(1).map(of), 0.5)!
  reporter('junit')('five tests', {
    quorateSeconds: median(({ quorate }) => quorate),
    testingServerSeconds: median(({ curator }) => curator),
    ratio: median(({ quorate, curator }) => quorate / curator),
  })
})
