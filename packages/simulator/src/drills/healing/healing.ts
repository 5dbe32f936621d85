/**
 * The drill `drill.healing`. Two applications use recipes through one or two outages, and open each recipe before, during or after the
 * first. The checkers `healing` and `session-succession` judge them.
 */
import { usPerMs } from '../../world.ts'
import type { Stage } from '../stage.ts'
import { Application, type SharedRecipe } from './application.ts'
import { Demand } from './demand.ts'
import { recipeTable } from './recipe-table.ts'

const ids = ['app1', 'app2']
const defaultTimeoutMs = 30_000
/**
 * A connection that outlasts a power failure or dropped packets stalls until the next ping or TCP retransmission. Above this session
 * timeout, that alone can take 3 s.
 */
const silentTimeoutMsMax = 4_000
/** How long the drill waits for its recipes, in session timeouts. That outlasts the slowest job, and then an abandoned session. */
const patienceTimeouts = 8

export async function healing(stage: Stage): Promise<void> {
  const { bed, clients, random, servers } = stage
  const timeoutMs = random.chance(0.15) ? defaultTimeoutMs : random.between(2_000, 5_000)
  const applications = ids.map((id) => new Application(id, bed, timeoutMs))
  const other = new Application('other', bed, timeoutMs)
  const recipes = drawRecipes(stage, other)
  // Applications that start during the outage have no session to renew.
  const first = random.chance(0.3) ? 'during' : 'before'
  const phases = [first, first, 'during', 'after'] as const
  const open = (recipe: SharedRecipe, withinMs: number): void => {
    for (const it of applications)
      bed.spawn(bed.sleep(random.between(0, withinMs)).then(() => it.run(recipe)))
  }
  const {
    before = [],
    during = [],
    after = [],
  } = Object.groupBy(recipes, () => random.pick(phases))
  // This drill does not judge whether a loss was needless.
  bed.world.observe({ type: 'outage', durationMs: Infinity })
  for (const recipe of before) open(recipe, 100)
  await expectRecipes(stage, before, 'the start')
  const outageCount = random.pick([1, 1, 2])
  for (let count = 1; count <= outageCount; count++) {
    await bed.sleep(random.below(1_000))
    // Half of the outages interrupt calls.
    if (random.chance(0.5)) for (const { demand } of recipes) demand.raise(ids)
    await bed.sleep(random.below(200))
    const percent = random.between(10, random.pick([150, 250, 500]))
    const durationMs = Math.floor((timeoutMs * percent) / 100)
    const { what, end } = beginOutage(stage, applications)
    const cause = `${what} for ${durationMs} ms, at a session timeout of ${timeoutMs} ms`
    bed.scheduler.note('drill', 'begins %', cause)
    for (const { demand } of recipes) demand.withdraw()
    for (const recipe of during.splice(0)) open(recipe, random.pick([100, durationMs]))
    await bed.sleep(durationMs)
    end()
    await awaitStores(stage)
    await clients.expectService(servers, cause)
    for (const recipe of after.splice(0)) open(recipe, 100)
    // Otherwise the next outage interrupts the recovery.
    if (count === outageCount || random.chance(0.5)) await expectRecipes(stage, recipes, cause)
  }
  for (const it of [...applications, other]) it.kill(false)
}

/** Most seeds have few recipes, because the calls of one can revive the client for another. */
function drawRecipes({ bed, random }: Stage, other: Application): readonly SharedRecipe[] {
  const count = random.pick([1, 3, 8, recipeTable.length])
  const stopMsMax = random.pick([0, 300, 2 * other.timeoutMs])
  // All recipes are in one group. A session's writes to several groups wait for each other, which would use up the time limit.
  const prefix = random.pick(bed.paths)
  let last = 0
  const next = (): number => ++last
  return random
    .shuffled(recipeTable)
    .slice(0, count)
    .map((recipe) => {
      const path = `${prefix}-${recipe.name}`
      return { ...recipe, path, ids, next, other, stopMsMax, demand: new Demand() }
    })
}

/** Stops all servers, or partitions one application or both from them. */
function beginOutage(
  { bed, random, servers }: Stage,
  applications: readonly Application[],
): { readonly what: string; readonly end: () => void } {
  const mayBeSilent = applications[0]!.timeoutMs <= silentTimeoutMsMax
  if (random.chance(0.6)) {
    const losesPower = random.chance(0.3) && mayBeSilent
    for (const server of servers) server.switchOff(losesPower)
    const end = (): void => servers.forEach((server) => server.switchOn())
    return { what: `a ${losesPower ? 'power failure' : 'stop'} of all servers`, end }
  }
  const isolated = random.pick([applications, [random.pick(applications)]])
  const rule = mayBeSilent ? random.pick(['drop', 'refuse'] as const) : 'refuse'
  const links = isolated.flatMap((it) => it.links)
  const names = isolated.map(({ host }) => host.name).join(' and ')
  return { what: `a partition (${rule}) of ${names}`, end: bed.network.cut(links, rule) }
}

/** A store with a tiny cache needs a write for each replayed transaction, so its loading time depends on the log and not on the outage. */
function awaitStores({ bed, servers }: Stage): Promise<void> {
  return bed.until(() => {
    const replicas = servers.flatMap((server) => bed.replicasOn(server))
    const loading = replicas.find((it) => it.storage.usesStore && !it.isDown && !it.isServing)
    return loading && `${loading.host.name} has not loaded its store`
  })
}

/** Waits until each application has used each recipe, while `healing` measures the time. */
async function expectRecipes(
  { bed }: Stage,
  recipes: readonly SharedRecipe[],
  cause: string,
): Promise<void> {
  const delayMsByRecipe = new Map(recipes.map(({ name, delayMs }) => [name, delayMs]))
  bed.scheduler.note('drill', 'expects its recipes to work after %', cause)
  bed.world.observe({ type: 'recipesDue', cause, clients: ids, delayMsByRecipe })
  for (const { demand } of recipes) demand.raise(ids)
  const patienceMs = patienceTimeouts * (recipes[0]?.other.timeoutMs ?? 0)
  const endUs = bed.scheduler.nowUs + patienceMs * usPerMs
  while (recipes.some(({ demand }) => !demand.isMet)) {
    if (bed.scheduler.nowUs > endUs) bed.world.observe({ type: 'ended' })
    await bed.sleep(100)
  }
}
