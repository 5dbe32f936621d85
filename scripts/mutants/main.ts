/** Reports which random mutants the tests and seeds notice. docs/internals/mutants.md explains the options. */
import { createHash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import type { RunRequest } from '@quorate/simulator/run-request'
import { engineOf } from '../campaign/modes.ts'
import { readText } from '../repository.ts'
import { findTests, kindOf } from '../test-runner.ts'
import { type Check, CheckProcess } from './check-process.ts'
import { attemptOf, attemptsFor, detect, nameOf, type Profile } from './detection.ts'
import { type Mutant, mutantsOf, withSwitches } from './edits.ts'

/** The code that safety rests on. */
const safetyCode = [
  'packages/consensus/src/**/*.ts',
  'packages/log/src/{{recovery,damage}/**/*,txn-log/{torn-tail,truncate-log}}.ts',
  'packages/replica/src/{persistence,roles,sessions,hold,access}/**/*.ts',
  'packages/{client/src/session,recipes/src/lock}/**/*.ts',
]
const nearbyTests = [
  'packages/{consensus,log,replica,client,recipes}/test/**/*.test.ts',
  'packages/{server,partition,testkit}/test/**/!(*.slow).test.ts',
]
/** The CPU time of the default seeds that every mutant gets. */
const seedsCpuMs = 60_000

const { values } = parseArgs({
  options: {
    sample: { type: 'string', default: 'Infinity' },
    seed: { type: 'string', default: '1' },
    files: { type: 'string', multiple: true, default: safetyCode },
    tests: { type: 'string', multiple: true, default: nearbyTests },
    checks: { type: 'string', default: 'fast,seeds' },
    survivors: { type: 'string' },
    seconds: { type: 'string', default: '60' },
    jobs: { type: 'string', default: '1' },
  },
})

function positive(option: 'sample' | 'seed' | 'seconds' | 'jobs'): number {
  if (Number(values[option]) > 0) return Number(values[option])
  throw new Error(`--${option} is "${values[option]}". Give a positive number.`)
}

const labelOf = ({ file, line, description }: Mutant): string => `${file}:${line} ${description}`

function drawMutants(): readonly Mutant[] {
  const files = globSync(values.files).toSorted()
  const all = files.flatMap((file) => mutantsOf(file, readText(file)))
  if (all.length === 0) throw new Error(`${values.files.join(' ')} has no mutants. Check --files.`)
  const rank = (index: number): number =>
    createHash('sha256').update(`${values.seed} ${index}`).digest().readUIntBE(0, 6)
  const ranks = all.map((_, index) => rank(index))
  const limit = ranks.toSorted((a, b) => a - b)[positive('sample')] ?? Infinity
  const drawn = all.filter((_, index) => ranks[index]! < limit)
  console.log(`Drew ${drawn.length} of ${all.length} mutants in ${files.length} files.`)
  if (values.survivors === undefined) return drawn
  // Lines move while the survivors are worked on.
  const report = readFileSync(values.survivors, 'utf8')
  const survivors = [...report.matchAll(/^SURVIVED (\S+):\d+ (.*) \[ran .*$/gm)]
  return drawn.filter((it) =>
    survivors.some(([, file, description]) => it.file === file && it.description === description),
  )
}

function requestOf(index: number): RunRequest {
  const seed = positive('seed') + index
  return { seed, consensus: engineOf(seed), topology: {} }
}

/** @param profiles of the checks so far */
function* checksOf(kind: string, profiles: readonly Profile[]): Generator<Check> {
  const spentMs = (): number => profiles.reduce((all, it) => all + attemptOf(it).cpuMs, 0)
  if (kind === 'seeds')
    for (let index = 0; index < 1_000 && spentMs() < seedsCpuMs; index++)
      yield { request: requestOf(index) }
  else if (kind === 'fast' || kind === 'slow') {
    for (const file of findTests(values.tests)) if (kindOf(file) === kind) yield { file }
  } else throw new Error(`--checks has "${kind}". Choose from fast, seeds and slow.`)
}

const mutants = drawMutants()
const sourceByUrl = new Map(
  [...new Set(mutants.map(({ file }) => file))].map((file) => [
    pathToFileURL(file).href,
    withSwitches(file, readText(file), mutants),
  ]),
)

async function inJobs<Item>(
  items: IterableIterator<Item>,
  work: (item: Item, runner: CheckProcess) => Promise<void>,
): Promise<void> {
  const job = async (): Promise<void> => {
    const runner = new CheckProcess(sourceByUrl)
    for (const item of items) await work(item, runner)
    runner.end()
  }
  await Promise.all(Array.from({ length: positive('jobs') }, job))
}

const survivors = new Map([...mutants.keys()].map((id) => [id, { reaching: 0, run: 0 }]))
const kinds = values.checks.split(',')
const totals: string[] = []
for (const kind of kinds) {
  const countBefore = survivors.size
  if (countBefore === 0) break
  const profiles: Profile[] = []
  await inJobs(checksOf(kind, profiles), async (check, runner) => {
    const { failure, parts } = await runner.run(check)
    if (failure === undefined) profiles.push({ check, parts })
    else console.log(`Not used: ${nameOf(check)} fails without a mutant (${failure}).`)
  })
  await inJobs(survivors.entries(), async ([id, counts], runner) => {
    const attempts = attemptsFor(id, profiles)
    const label = labelOf(mutants[id]!)
    let leftMs = positive('seconds') * 1_000
    counts.reaching += attempts.length
    for (const attempt of attempts) {
      if (leftMs <= 0) break
      leftMs -= attempt.cpuMs
      counts.run++
      const failure = await detect(runner, id, attempt)
      if (failure === undefined) continue
      survivors.delete(id)
      return console.log(`noticed ${label} [${nameOf(attempt.check)}: ${failure}]`)
    }
    if (kind === kinds.at(-1))
      console.log(
        `SURVIVED ${label} [ran ${counts.run} of ${counts.reaching} checks that reach it]`,
      )
  })
  totals.push(`${countBefore - survivors.size} by ${profiles.length} checks of kind ${kind}`)
}
console.log(
  `Noticed ${mutants.length - survivors.size} of ${mutants.length}: ${totals.join(', ')}.`,
)
