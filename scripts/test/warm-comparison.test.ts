import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Medians } from '../../bench/runner/medians.ts'
import type { Reporter } from '../../bench/runner/record.ts'
import { type Measurement, newestResults, shortcomings } from '../../bench/runner/results.ts'
import { scratchDirectory } from '../../bench/runner/scratch.ts'
import { compareWarm, type Contender, type WarmPlan } from '../../bench/runner/warm-comparison.ts'

/** The rate of a load after the system has been loaded for so long. */
type Curve = (seconds: number, load: string) => number

const flat: Curve = () => 1_000
const rising: Curve = (seconds) => 1_000 + 10 * seconds
const jvm: Curve = (seconds) => 1_000 + 15 * Math.min(seconds, 120)
const loads = ['a', 'b', 'c', 'd', 'e', 'f']

/** Runs the rule on a simulated clock. */
async function simulate(
  curveByName: Readonly<Record<string, Curve>>,
  plan: Partial<WarmPlan> = {},
): Promise<readonly Measurement[]> {
  let nowMs = 0
  let busy: string | undefined
  const settle = () => Promise.resolve((busy = undefined))
  const contenders = Object.entries(curveByName).map(([name, curve]): Contender => {
    let age = 0
    const workloads = loads.map((load) => ({
      name: load,
      run(seconds: number) {
        assert.equal(busy ?? name, name, 'the previous system has not settled')
        busy = name
        age += 1.5 * seconds
        nowMs += 1_500 * seconds
        const rate = curve(age, load)
        return Promise.resolve({ rate, figures: { rate } })
      },
    }))
    return { name, isJvm: name === 'ZooKeeper', workloads, settle }
  })
  const lines: Measurement[] = []
  const reporter: Reporter =
    (server, repetition = 1) =>
    (name, figures) => {
      lines.push({ type: 'measurement', server, repetition, case: name, figures })
    }
  await compareWarm(
    { warmUp: 60, repetitions: 5, seconds: 2, ...plan },
    contenders,
    reporter,
    () => nowMs,
  )
  return lines
}

async function warmUpSeconds(curveByName: Readonly<Record<string, Curve>>): Promise<number> {
  const lines = await simulate(curveByName)
  assert.deepEqual(shortcomings(lines), [])
  return Number(lines[0]!.figures['seconds'])
}

/** Varies each rate by up to 20%, and halves one in twenty. */
function noisy(curve: Curve, seed: number): Curve {
  let state = seed
  const random = (): number => (state = (state * 48_271) % 0x7fff_ffff) / 0x7fff_ffff
  return (seconds, load) =>
    curve(seconds, load) * (0.8 + 0.4 * random()) * (random() < 0.05 ? 0.5 : 1)
}

test('a steady system gets the shortest warm-up', async () => {
  assert.equal(await warmUpSeconds({ etcd: flat }), 63)
})

test("a JVM's early plateau does not end its warm-up", async () => {
  assert.ok((await warmUpSeconds({ ZooKeeper: (seconds) => (seconds < 95 ? 1_000 : 2_000) })) > 150)
})

test('one load that still rises prolongs the warm-up, although the mean is level', async () => {
  const seconds = await warmUpSeconds({
    etcd: (age, load) => (load === 'a' && age > 44 ? 1_300 : 1_000),
  })
  assert.ok(seconds > 63)
})

test('noise neither ends a warm-up early nor keeps it from ending', async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const seconds = await warmUpSeconds({ ZooKeeper: noisy(jvm, seed) })
    assert.ok(seconds > 135 && seconds < 400, `seed ${seed}: ${seconds} s`)
    assert.ok((await warmUpSeconds({ etcd: noisy(flat, seed) })) < 300, `seed ${seed}`)
  }
})

test('the systems are warmed first, and then take turns in changing order', async () => {
  const lines = await simulate({ A: flat, B: jvm })
  assert.deepEqual(
    lines.slice(0, 5).map((it) => it.case),
    ['warm-up', 'warm-up', 'a', 'a', 'b'],
  )
  const order = lines.filter((it) => it.case === 'a').map((it) => it.server + it.repetition)
  assert.equal(order.join(' '), 'A1 B1 B2 A2 A3 B3 B4 A4 A5 B5')
  const ratios = new Medians(lines).relativeTo('A')
  assert.equal(ratios.withRange('B', { case: 'a', figure: 'rate' }), '2.8 (2.8–2.8)')
})

test('results that fall short of the rule are not published', async () => {
  using directory = scratchDirectory({ scratch: tmpdir() })
  const files = [
    await simulate({ A: flat }),
    await simulate({ A: flat, B: rising }),
    await simulate({ A: (seconds) => 1e6 / seconds }),
    await simulate({ A: flat }, { warmUp: 15 }),
    await simulate({ A: flat }, { warmUp: 0 }),
    await simulate({ A: flat }, { repetitions: 4 }),
  ]
  for (const [i, lines] of files.entries())
    writeFileSync(
      join(directory.path, `${i}.jsonl`),
      lines.map((it) => JSON.stringify(it)).join('\n'),
    )
  assert.deepEqual(newestResults(directory.path), files[0])
  assert.match(shortcomings(files[1]!).join(), /^B did not level off/)
})

test("a caption says whether the figures include a peer's warm-up", async () => {
  const environment = newestResults('tls')[0]!
  const caption = (lines: readonly Measurement[]): string =>
    new Medians([environment, ...lines]).conditions
  const lines = await simulate({ ZooKeeper: flat, Quorate: flat })
  assert.match(caption(lines), /\d\. Warmed for 63–126 s\.$/)
  assert.match(caption(lines.slice(1)), /\d\. Includes warm-up\.$/)
})
